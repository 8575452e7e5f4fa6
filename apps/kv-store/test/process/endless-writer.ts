/**
 * Writes continuously until killed. Each batch puts the same number under all keys, so a reader
 * that sees two different numbers has read an inconsistent state.
 */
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
for (let number = 1; ; number += 1) {
  const value = new Uint8Array(300);
  new DataView(value.buffer).setUint32(0, number);
  const keys = Array.from({ length: KEYS }, (_, i) => Uint8Array.of(i));
  await store.write(
    keys.map((key) => ({ type: 'put', key, value })),
    { durable: number % 4 === 0 },
  );
  if (number === 50) console.log('writing');
}
