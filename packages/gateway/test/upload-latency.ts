/**
 * Measures an upload of 8 MiB over each protocol, through a relay that adds 50 ms to a round trip.
 * The time is curl's, and includes the TLS handshake. docs/benchmarks.md has the command.
 */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import {
  type AddressInfo,
  connect,
  createServer as createRelay,
  type Server,
  type Socket,
} from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { openGateway } from '../src/index.ts';
import { CERTIFICATE, CERTIFICATE_KEY } from './support/certificate.ts';

const ONE_WAY_MS = 25;
const ROUNDS = 9;

const directory = mkdtempSync(join(tmpdir(), 'ds-gateway-upload-'));
function write(name: string, contents: string | Buffer): string {
  writeFileSync(join(directory, name), contents);
  return join(directory, name);
}

async function portOf(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return (server.address() as AddressInfo).port;
}

function delay(from: Socket, to: Socket): void {
  from.setNoDelay().on('data', (bytes) => setTimeout(() => to.write(bytes), ONE_WAY_MS));
  from
    .on('error', () => to.destroy())
    .on('close', () => setTimeout(() => to.destroy(), ONE_WAY_MS));
}

const origin = createServer((request, response) =>
  request.resume().on('end', () => response.end()),
);
const tls = { certFile: write('cert', CERTIFICATE), keyFile: write('key', CERTIFICATE_KEY) };
const gateway = await openGateway({
  settings: {
    gateways: { g: { listen: '127.0.0.1:0', tls } },
    services: { origin: [`http://127.0.0.1:${await portOf(origin)}`] },
    routes: { '/': { service: 'origin', public: true, maxBodyBytes: 2 ** 24 } },
  },
});
const relay = createRelay((client) => {
  const server = connect(Number(new URL(gateway.url).port), '127.0.0.1');
  delay(client, server);
  delay(server, client);
});
const url = `https://127.0.0.1:${await portOf(relay)}/upload`;
const file = write('body', Buffer.alloc(8 * 2 ** 20));
// An empty Expect saves HTTP/1.1 a round trip.
const flags = [
  '-q',
  '-sSf',
  '--noproxy',
  '*',
  '--cacert',
  tls.certFile,
  '-H',
  'Expect:',
  '-T',
  file,
];
const times = { '--http1.1': [] as number[], '--http2': [] as number[] };
for (let round = 0; round < ROUNDS; round += 1) {
  for (const [protocol, all] of Object.entries(times)) {
    const { stdout } = await promisify(execFile)('curl', [
      ...flags,
      protocol,
      '-w',
      '%{time_total}',
      url,
    ]);
    all.push(Math.round(1_000 * Number(stdout)));
  }
}
const [http1, http2] = Object.values(times).map((all) => all.sort((a, b) => a - b)[ROUNDS >> 1]!);
console.log(`HTTP/1.1 ${http1} ms, HTTP/2 ${http2} ms, ratio ${(http2! / http1!).toFixed(2)}`);
await gateway.close();
rmSync(directory, { recursive: true });
