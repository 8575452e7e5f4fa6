/** One shard process: a durable single-node `Kv`. Once it serves, it creates `<self>.ready`. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { openKv, serveKv } from '@ds/kv';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { openClientListener } from '@ds/transport-ws';

const [self, folder, port, secret] = process.argv.slice(2) as [string, string, string, string];
const store = await openLsmStore({ fileSystem: nodeFileSystem(), directory: join(folder, self) });
const transport = await openClientListener({
  self,
  listen: { host: '127.0.0.1', port: Number(port) },
  authenticate: (token) => (token === secret ? { id: 'bench' } : undefined),
});
serveKv(await openKv({ store }), { transport });
writeFileSync(join(folder, `${self}.ready`), '');
