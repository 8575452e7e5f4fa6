/** One router over two shard processes. The first shard also holds the map. */
import { fileURLToPath } from 'node:url';
import { scan } from '@ds/kv';
import { openSharded } from '@ds/shard';
import { VALUE } from '../kv-store/store.ts';
import { exitUnlessSelected, report, setting } from './load.ts';
import { fill, keyName, withShards } from './shards.ts';

exitUnlessSelected('@ds/shard');
const [keys, pieceKib] = [setting('keys'), setting('piece-kib')];

await withShards(fileURLToPath(new URL('.', import.meta.url)), 2, async ([a, b]) => {
  const kv = await openSharded({
    name: 'bench',
    map: a!,
    shards: { a: a!, b: b! },
    // All keys sort before the boundary, so the second shard starts empty.
    splitAt: ['z'],
    pieceBytes: pieceKib * 1024,
  });
  await fill(kv, keys, VALUE);
  const configuration = `2 processes on LSM trees, WebSockets, fsync on, pieces of ${pieceKib} KiB`;
  await report(
    { name: '@ds/shard', version: 'workspace', configuration },
    {
      get: (key) => kv.get(keyName(key)),
      put: (key) => kv.put(keyName(key), VALUE),
      move: () => kv.move({ gte: keyName(0), lt: keyName(Math.round(keys / 3)) }, 'b'),
      async moved() {
        let count = 0;
        for await (const _ of scan(b!, { prefix: 'key-' })) count += 1;
        return count;
      },
    },
  );
  await kv.close();
});
