/** LMDB through lmdb-js, which runs queued callbacks one at a time in a shared write transaction. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { RoundReport } from '../bench.ts';
import { peer, peerVersion } from '../contender.ts';
import { AGAINST_LMDB } from './names.ts';
import {
  balancedSumsOf,
  Clients,
  FOLDER,
  load,
  type Scan,
  type SyncTransaction,
  transferSync,
} from './workload.ts';

interface Database {
  readonly flushed: Promise<void>;
  putSync(key: Uint8Array, value: Uint8Array, options?: { append: boolean }): void;
  getBinary(key: Uint8Array): Uint8Array | undefined;
  getRange(options: object): Iterable<{ value: Uint8Array }>;
  transaction(run: () => void): Promise<void>;
  close(): Promise<void>;
}

const lmdb = await peer<{ open(options: object): Database }>('lmdb');
const path = join(FOLDER, 'lmdb');
const isNew = !existsSync(path);
const database = lmdb.open({ path, keyEncoding: 'binary', encoding: 'binary' });
if (isNew) {
  await load('lmdb', (rows) =>
    database.transaction(() => {
      for (const { key, value } of rows) database.putSync(key, value, { append: true });
    }),
  );
  await database.flushed;
}

const scan: Scan = (start, end) => database.getRange({ start, end });
const tx: SyncTransaction = {
  get: (key) => database.getBinary(key),
  put: (key, value) => database.putSync(key, value),
};
const before = balancedSumsOf(scan);
const clients = new Clients();
const rate = await clients.measure(async (transfer) => {
  await database.transaction(() => transferSync(tx, transfer));
  await database.flushed;
});
clients.verify(scan, before);
await database.close();

const report: RoundReport = {
  name: 'lmdb',
  version: peerVersion('lmdb'),
  configuration: 'defaults, binary keys and values, transaction() and then flushed',
  figures: { [AGAINST_LMDB]: rate },
};
console.log(JSON.stringify(report));
