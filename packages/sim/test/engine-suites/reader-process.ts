/**
 * The program of a writer or a reader in readers.ts. The file `resolved` has one byte for each batch
 * that has resolved. Each role prints a dot whenever it has made progress.
 */
import { statSync, truncateSync, writeSync } from 'node:fs';
import { nodeFileSystem } from '@ds/storage/node';
import { batchOf, checkState, countIn, type Place, type SharedEngine } from './reader-model.ts';

export async function runRole(engine: SharedEngine): Promise<void> {
  const place = { directory: 'data', fileSystem: nodeFileSystem() };
  await (process.argv[2] === 'writer' ? write(engine, place) : read(engine, place));
}

async function write(engine: SharedEngine, place: Place): Promise<void> {
  const store = await engine.openWriter(place);
  for (let n = countIn(store) + 1; ; n += 1) {
    await store.write(batchOf(n), { durable: n % 5 === 0 });
    truncateSync('resolved', n);
    if (n % 20 === 0) writeSync(1, '.');
    if (n % 500 === 0) await engine.compact(store);
  }
}

async function read(engine: SharedEngine, place: Place): Promise<void> {
  const store = await engine.openReader(place);
  for (;;) {
    const snapshot = store.snapshot();
    const before = countIn(store);
    let count = before;
    for (let i = 0; i < 20; i += 1) {
      const resolved = Math.max(count, statSync('resolved').size);
      store.refresh();
      count = countIn(store);
      if (count < resolved) throw new Error(`refresh shows ${count} of ${resolved} batches`);
    }
    checkState(store, count);
    checkState(snapshot, before);
    snapshot.release();
    writeSync(1, '.');
  }
}
