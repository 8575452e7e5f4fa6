/**
 * Writes a burst of batches for each message from its parent, and answers early in the burst with
 * the number that it has just written. Each batch puts the same number under all keys, so a reader
 * that sees two different numbers has read an inconsistent state.
 */
import { on } from 'node:events';
import { nodeFileSystem } from '@ds/storage/node';
import { openEngine } from '../../src/node/open-engine.ts';

const [engine, directory] = process.argv.slice(2) as ['lsm' | 'btree', string];
const place = { directory, fileSystem: nodeFileSystem() };
const store = await (engine === 'lsm'
  ? openEngine(place, {
      engine,
      memtableBytes: 524_288,
      tableBytes: 65_536,
      levelOneBytes: 262_144,
    })
  : openEngine(place, { engine, bufferBytes: 65_536, extentBytes: 0, pageBytes: 1024 }));

const KEYS = 40;
/** Enough for several flushes of the LSM tree, and for about 25 commits of the B+tree. */
const BATCHES = 150;

let number = 0;
for await (const _ of on(process, 'message')) {
  for (let batch = 0; batch < BATCHES; batch += 1) {
    number += 1;
    const value = new Uint8Array(300);
    new DataView(value.buffer).setUint32(0, number);
    const keys = Array.from({ length: KEYS }, (_, i) => Uint8Array.of(i));
    await store.write(
      keys.map((key) => ({ type: 'put', key, value })),
      { durable: number % 4 === 0 },
    );
    if (batch === 0) process.send!(number);
  }
}
