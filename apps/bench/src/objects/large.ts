/**
 * `large.js STORE GIGABYTES`: streams one object in and out, compares both checksums, and prints the
 * peak memory. All nodes, or the S3 client and server, share this process and its heap limit.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Rendezvous } from '@ds/hashring';
import { openKv } from '@ds/kv';
import { type ObjectStore, openDirectoryObjects, openReplicatedObjects } from '@ds/objects';
import { connectS3, s3Handler } from '@ds/objects/s3';
import { crc32 } from '@ds/storage/internal';
import { MemoryStore } from '@ds/storage/memory';
import { openWebSocketTransport } from '@ds/transport-ws';

const [kind = '', gigabytes] = process.argv.slice(2);
const folder = mkdtempSync(join(process.env.BENCH_TMP ?? tmpdir(), 'objects-large-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));

const STORES: Readonly<Record<string, () => Promise<ObjectStore>>> = {
  directory: () => openDirectoryObjects({ directory: folder }),

  /** Three data nodes and a client, over WebSockets. */
  async replicated() {
    const kv = await openKv({ store: new MemoryStore() });
    const view = new Rendezvous({ epoch: 1, nodes: ['a', 'b', 'c'] });
    const key = randomBytes(32);
    const peers: Record<string, string> = {};
    let store: ObjectStore | undefined;
    for (const self of ['a', 'b', 'c', 'client']) {
      const listen = { host: '127.0.0.1', port: 0 };
      const transport = await openWebSocketTransport({ self, listen, peers: { ...peers }, key });
      store = await openReplicatedObjects({ kv, view, transport, directory: join(folder, self) });
      while ([...transport.peers()].length < Object.keys(peers).length) {
        await new Promise((resolve) => transport.onPeer(resolve));
      }
      peers[self] = `ws://127.0.0.1:${transport.port}`;
    }
    return store!;
  },

  async s3() {
    const credentials = { accessKeyId: 'bench', secretAccessKey: 'bench-secret' };
    const buckets = { large: await openDirectoryObjects({ directory: folder }) };
    const server = createServer(s3Handler({ buckets, credentials })).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    return connectS3({ endpoint, bucket: 'large', credentials });
  },
};

const store = await STORES[kind]!();
const piece = randomBytes(2 ** 20);
const mebibytes = Math.ceil(1024 * Number(gigabytes));
const checksums = { written: 0, read: 0 };
let heapBytes = 0;
const account = (side: keyof typeof checksums, bytes: Uint8Array): void => {
  checksums[side] = crc32(bytes, 0, bytes.length, checksums[side]);
};
setInterval(() => {
  heapBytes = Math.max(heapBytes, process.memoryUsage().heapUsed);
}, 50);

function* source(): Generator<Uint8Array> {
  for (let index = 0; index < mebibytes; index += 1) {
    piece.writeUInt32LE(index);
    account('written', piece);
    yield piece;
  }
}

const started = performance.now();
const { size } = await store.put('large', source());
const written = performance.now();
for await (const bytes of (await store.get('large'))!.body) account('read', bytes);
if (checksums.read !== checksums.written) throw new Error('the object has changed');
const report = {
  bytes: size,
  putSeconds: Math.round((written - started) / 100) / 10,
  getSeconds: Math.round((performance.now() - written) / 100) / 10,
  peakHeapMB: Math.round(heapBytes / 1e6),
  peakResidentMB: Math.round(process.resourceUsage().maxRSS / 1e3),
};
process.stdout.write(`${JSON.stringify(report)}\n`, () => process.exit());
