/** Configuration errors of `openCluster`, with real files and sockets. */

import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reservePorts } from '@ds/internal/reserve-ports';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { listenAt } from '../../src/api/embedded/default-stack.ts';
import { type OpenClusterOptions, openCluster } from '../../src/index.ts';

const data = mkdtempSync(join(tmpdir(), 'ds-cluster-'));
afterAll(() => rmSync(data, { recursive: true, force: true }));

const key = 'a secret of more than 32 characters';
const open = (options: Partial<OpenClusterOptions>) =>
  openCluster({
    name: 'shop',
    directory: join(data, 'refused'),
    onProblem: () => {},
    ...(options.members && { key }),
    ...options,
  });

async function listen(port: number): Promise<number> {
  const server = createServer().listen(port, '127.0.0.1');
  await once(server, 'listening');
  const { port: taken } = server.address() as { port: number };
  server.close();
  await once(server, 'close');
  return taken;
}

it('self is required with several members', async () => {
  const members = { a: 'ws://10.0.0.1:7100', b: 'ws://10.0.0.2:7100' };
  await expect(open({ members, self: undefined })).rejects.toThrow('self must be one of a, b');
  await expect(open({ members, self: 'A' })).rejects.toThrow("self must be one of a, b, got 'A'");
});

it('an address that is not a WebSocket URL is rejected with an example', async () => {
  for (const address of ['10.0.0.1:7100', 'localhost:7100', 'http://10.0.0.1:7100']) {
    const opening = open({ self: 'a', members: { a: address } });
    await expect(opening).rejects.toThrow(
      `'a' must be a URL like ws://10.0.0.1:7100, got '${address}'`,
    );
  }
  await expect(open({ members: { a: 'nats://127.0.0.1:1' } })).rejects.toThrow('option transport');
});

it('an empty member list or a duplicate address is rejected', async () => {
  await expect(open({ members: {} })).rejects.toThrow(
    'list all members, or omit it for a single node',
  );
  await expect(open({ key })).rejects.toThrow('list all members, or omit both options');
  const members = { a: 'ws://10.0.0.1:7100', b: 'ws://10.0.0.1:7100/' };
  const advice =
    "'a' and 'b' have the same address, 'ws://10.0.0.1:7100/': addresses must be unique";
  await expect(open({ members, self: 'a' })).rejects.toThrow(advice);
  await expect(open({ token: [] })).rejects.toThrow('token must be a secret');
});

it('a failed open releases the port and the files', async () => {
  const directory = join(data, 'once');
  const first = await open({ directory });
  const [port] = (await reservePorts(1)) as [number];
  const members = { a: `ws://127.0.0.1:${port}` };
  await expect(open({ directory, members })).rejects.toMatchObject({ code: 'STORAGE_LOCKED' });
  expect(await listen(port)).toBe(port);
  await first.close();
  const other = open({ directory, name: 'another' });
  await expect(other).rejects.toMatchObject({
    code: 'RAFT_WRONG_IDENTITY',
    message: expect.stringContaining('open it under those names, or use another directory'),
  });
  await (await open({ directory })).close();
});

it.each([
  ['ws://[2001:db8::7]:7100', '2001:db8::7', 7100],
  ['ws://[::1]:7100', '::1', 7100],
  ['ws://192.0.2.7:7100', '192.0.2.7', 7100],
  ['ws://localhost:7100', 'localhost', 7100],
  ['ws://127.0.0.2', '127.0.0.2', 80],
  ['wss://127.nodes.example', '0.0.0.0', 443],
])('a member at %s listens on %s by default', (address, host, port) => {
  expect(listenAt(address)).toEqual({ host, port });
});

it('an address that no interface has is refused with the name of the option listen', async () => {
  const refusal = Object.assign(new Error('address not available'), { code: 'EADDRNOTAVAIL' });
  const listening = vi.spyOn(Server.prototype, 'listen').mockImplementation(function (
    this: Server,
  ) {
    queueMicrotask(() => this.emit('error', refusal));
    return this;
  });
  onTestFinished(() => listening.mockRestore());
  await expect(open({ members: { a: 'ws://192.0.2.7:7100' } })).rejects.toMatchObject({
    code: 'WS_TRANSPORT_CANNOT_LISTEN',
    message: expect.stringMatching(/192.0.2.7.*set listen/),
  });
});
