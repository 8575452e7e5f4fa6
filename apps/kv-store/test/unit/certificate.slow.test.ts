import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createSecureServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ConnectionOptions, connect } from 'node:tls';
import { systemClock } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { afterAll, expect, it } from 'vitest';
import { KvClient } from '../../src/client/http-client.ts';
import { listen } from '../../src/http/listener.ts';
import { Certificate } from '../../src/server/certificate.ts';
import { NodeLog } from '../../src/server/node-log.ts';
import { Authority } from '../certificates.ts';

const directory = mkdtempSync(join(tmpdir(), 'ds-kv-tls-'));
const authority = new Authority(join(directory, 'ours'));
const closers: (() => void)[] = [];
afterAll(() => {
  for (const close of closers) close();
  rmSync(directory, { recursive: true });
});

/** The serial number of the server's certificate, or the connection error. */
function serialAt(server: Server, options: ConnectionOptions): Promise<string> {
  const { port } = server.address() as AddressInfo;
  return new Promise((resolve) => {
    const socket = connect({ port, host: '127.0.0.1', ...options }, () => {
      // The server rejects a client after the client's handshake ends, so wait for a response.
      socket.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
      socket.once('data', () => {
        resolve(socket.getPeerCertificate().serialNumber);
        socket.destroy();
      });
    });
    socket.on('error', ({ message }) => resolve(message));
    socket.on('close', () => resolve('closed'));
  });
}

it('a rotated certificate is used for new connections, and only nodes are accepted', async () => {
  const files = authority.issue('n1');
  const lines: string[] = [];
  const write = (line: string): void => void lines.push(line);
  const log = new NodeLog({ id: 'n1', clock: systemClock, format: 'json', write });
  const said = async (text: string): Promise<void> => {
    while (!lines.some((line) => line.includes(text))) await new Promise(setImmediate);
  };
  const certificate = new Certificate(files, log);
  const server = certificate.createServer({ asks: true });
  server.on('request', (_request, response) => response.end('hello'));
  await listen(server, 0, '127.0.0.1');
  closers.push(
    () => certificate.close(),
    () => server.close(),
  );

  const first = await serialAt(server, certificate.pem);
  expect(first).toMatch(/^[0-9A-F]{20,}$/);
  const stranger = new Certificate(new Authority(join(directory, 'theirs')).issue('n1'), log);
  closers.push(() => stranger.close());
  const { ca } = certificate.pem;
  expect(await serialAt(server, { ca })).not.toMatch(/^[0-9A-F]{20,}$/);
  expect(await serialAt(server, { ...stranger.pem, ca })).not.toMatch(/^[0-9A-F]{20,}$/);
  expect(lines.map((line) => JSON.parse(line))).toEqual(
    Array.from({ length: 2 }, () => ({
      time: expect.stringMatching(/Z$/),
      node: 'n1',
      event: 'refused',
      message: expect.stringMatching(
        /^rejected a connection: the peer's certificate is not trusted/,
      ),
    })),
  );

  // A certificate without its matching key is not used.
  copyFileSync(authority.issue('other').cert, files.cert);
  await said('the previous certificate stays');
  expect(await serialAt(server, certificate.pem)).toBe(first);
  // Neither is a partly written file.
  const whole = readFileSync(authority.file);
  const others = new Authority(join(directory, 'others')).issue('n1');
  for (const kind of ['cert', 'key', 'ca'] as const) {
    for (const bytes of [0, 20, 200]) {
      const half = join(directory, `${kind}.${bytes}`);
      writeFileSync(half, readFileSync(others[kind]).subarray(0, bytes));
      const opened = () => new Certificate({ ...others, [kind]: half }, log).close();
      expect(opened, `${bytes} bytes of ${kind}`).toThrow();
    }
  }
  lines.length = 0;
  writeFileSync(files.ca, '');
  await said('the previous certificate stays');
  expect(await serialAt(server, { ...certificate.pem, ca })).toBe(first);
  writeFileSync(files.ca, whole);
  authority.issue('n1');
  await said('was replaced');
  const second = await serialAt(server, certificate.pem);
  expect(second).toMatch(/^[0-9A-F]{20,}$/);
  expect(second).not.toBe(first);
});

it('mismatched files are named at startup', () => {
  const log = new NodeLog({ id: 'n1', clock: systemClock, format: 'json', write: () => {} });
  const files = { ...authority.issue('one'), key: authority.issue('two').key };
  expect(() => new Certificate(files, log)).toThrow(
    expect.objectContaining({
      name: 'UsageError',
      message: expect.stringContaining(
        `--cert-key ${files.key} does not match --cert ${files.cert}`,
      ),
    }),
  );
});

it('a private key that is given in place of its file is not quoted', () => {
  const log = new NodeLog({ id: 'n1', clock: systemClock, format: 'json', write: () => {} });
  const key = readFileSync(authority.issue('other').key, 'utf8');
  expect(() => new Certificate({ ...authority.issue('own'), key }, log)).toThrow(
    /^--cert-key does not match --cert /,
  );
});

it('a node does not start with an expired or not yet valid certificate', () => {
  const log = new NodeLog({ id: 'n1', clock: systemClock, format: 'json', write: () => {} });
  const files = authority.issue('late');
  const yearMs = 366 * 86_400_000;
  for (const [offsetMs, problem] of [
    [-yearMs, 'is not valid before'],
    [yearMs, 'expired on'],
  ] as const) {
    const wallMs = systemClock.now() + offsetMs;
    const open = () => new Certificate(files, log, new ManualClock({ wallMs })).close();
    expect(open).toThrow(`${files.cert} ${problem} `);
  }
});

it('a client reports that nothing was sent to an untrusted or plaintext server', async () => {
  const pem = authority.issue('n2');
  const served: string[] = [];
  const answer: RequestListener = ({ url = '' }, response) => {
    served.push(url);
    response.end();
  };
  const secure = createSecureServer(
    { cert: readFileSync(pem.cert), key: readFileSync(pem.key) },
    answer,
  );
  const plain = createServer(answer);
  for (const [server, why] of [
    [secure, 'certificate'],
    [plain, 'the server does not use TLS: connect with http://'],
  ] as const) {
    await listen(server, 0, '127.0.0.1');
    closers.push(() => server.close());
    const { port } = server.address() as AddressInfo;
    await using client = new KvClient({ endpoints: [`https://127.0.0.1:${port}`], timeoutMs: 500 });
    await expect(client.put('a', 'b')).rejects.toMatchObject({
      code: 'KV_UNREACHABLE',
      message: expect.stringContaining(why),
    });
  }
  expect(served).toEqual([]);
});

it('a damaged CA is rejected, although node:tls would ignore it', () => {
  const log = new NodeLog({ id: 'n1', clock: systemClock, format: 'json', write: () => {} });
  const ca = join(directory, 'damaged.pem');
  writeFileSync(ca, readFileSync(authority.file, 'utf8').split('\n').toSpliced(2, 1).join('\n'));
  const open = () => new Certificate({ ...authority.issue('n3'), ca }, log).close();
  expect(open).toThrow(`--ca ${ca} contains no readable certificate`);
});
