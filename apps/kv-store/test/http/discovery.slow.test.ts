import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reservePorts } from '@ds/internal/reserve-ports';
import { Failover } from '@ds/raft/internal';
import { openClientTransport } from '@ds/transport-ws';
import { expect, it, onTestFinished, vi } from 'vitest';
import { BinaryClient, openBinaryClient } from '../../src/client/binary-client.ts';
import { KvClient } from '../../src/client/http-client.ts';
import { EndpointDiscovery } from '../../src/client/http-discovery.ts';
import { mayDial } from '../../src/formats/member-directory.ts';
import { parseServerOptions } from '../../src/server/server-options.ts';
import { type RunningServer, startServer } from '../../src/server/start-server.ts';

const token = 'a-secret-of-sufficient-length';

it('both clients keep working after every original member is replaced', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'ds-discovery-'));
  const servers: RunningServer[] = [];
  onTestFinished(async () => {
    await Promise.all(servers.map((server) => server.close({ transfer: false })));
    rmSync(directory, { recursive: true, force: true });
  });
  writeFileSync(join(directory, 'key'), token);
  writeFileSync(join(directory, 'tokens'), `app ${token}`);
  const start = async (id: string, http: string, ...flags: string[]): Promise<RunningServer> => {
    const options = parseServerOptions([
      ...['--id', id, '--data', join(directory, id), '--key-file', join(directory, 'key')],
      ...['--token-file', join(directory, 'tokens'), '--http', http],
      ...['--binary', '127.0.0.1:0', ...flags],
    ]);
    servers.push(await startServer(options!));
    return servers.at(-1)!;
  };
  const ports = await reservePorts(4);
  const [oldPeer, newPeer, oldHttp, newHttp] = ports.map((port) => `127.0.0.1:${port}`);
  const old = await start('n1', oldHttp!, '--listen', oldPeer!, '--bootstrap');
  const common = { token, timeoutMs: 15_000 };
  await using http = new KvClient({ ...common, endpoints: [old.url] });
  await using pinned = new KvClient({ token, endpoints: [old.url], discover: false, timeoutMs: 1 });
  await using binary = openBinaryClient({
    ...common,
    nodes: { n1: old.binaryUrl! },
    name: 'app/1',
  });
  const useNodes = vi.spyOn(binary, 'useNodes');
  await http.put('a', 'before');
  const next = await start(
    'n2',
    newHttp!,
    '--listen',
    newPeer!,
    '--join',
    '--peer',
    `n1=ws://${oldPeer}`,
  );
  await http.changeMember('n2', 'voter');

  const setServers = vi.spyOn(Failover.prototype, 'setServers');
  onTestFinished(() => setServers.mockRestore());
  await vi.waitFor(() => {
    expect(setServers).toHaveBeenCalledWith([old.url, next.url]);
    expect(useNodes).toHaveBeenCalledWith(['n1', 'n2']);
  }, 60_000);

  // A client that does not subscribe gets nothing but responses.
  const transport = openClientTransport({ self: 'app/2', nodes: { n1: old.binaryUrl! }, token });
  await new BinaryClient({ nodes: ['n1'], transport, timeoutMs: 15_000 }).get(Buffer.from('a'));
  expect(transport.status().dropped.noChannel).toBe(0);
  await transport.close();

  await http.changeMember('n1', 'removed');
  await old.close();

  await http.put('b', 'after');
  await binary.put(Buffer.from('c'), Buffer.from('after'));
  expect(String((await http.get('c'))?.value)).toBe('after');
  expect(Buffer.from((await binary.get(Buffer.from('a')))!.value).toString()).toBe('before');
  await expect(pinned.get('a')).rejects.toMatchObject({ code: 'KV_UNREACHABLE' });

  // Another cluster at the discovered address gets no writes.
  await next.close({ transfer: false });
  const foreign = await start('n2x', newHttp!);
  const verify = vi.spyOn(EndpointDiscovery.prototype, 'verify');
  onTestFinished(() => verify.mockRestore());
  const controller = new AbortController();
  const write = http.put('d', 'lost', { signal: controller.signal }).catch((error) => error);
  await vi.waitFor(() => expect(verify.mock.calls.length).toBeGreaterThan(2), 60_000);
  controller.abort();
  expect(await write).toBe(controller.signal.reason);
  await using other = new KvClient({ ...common, endpoints: [foreign.url] });
  expect(await other.get('d')).toBeUndefined();
});

it.each([
  ['https://b.example', 'https://a.example', true],
  ['http://b.example', 'http://a.example', true],
  ['http://b.example', 'https://a.example', false],
  ['http://127.0.0.1:7101', 'http://a.example', false],
  ['ws://b.example', 'http://a.example', false],
  ['', 'http://a.example', false],
])('%j may be dialled by a client that was given %s: %s', (url, given, expected) => {
  expect(mayDial(url, [given], 'http')).toBe(expected);
});
