/** Moves `--megabytes` between two shard processes, and prints this process's peak memory. */
import { fileURLToPath } from 'node:url';
import type { Kv } from '@ds/kv';
import { openSharded } from '@ds/shard';
import { setting } from './load.ts';
import { fill, withShards } from './shards.ts';

const VALUE = new Uint8Array(1_000).fill(1);
const peak = { live: 0, resident: 0 };

function sample(): void {
  peak.resident = Math.max(peak.resident, process.memoryUsage.rss());
  // Array buffers are released in the background; the second collection waits for that.
  gc!();
  gc!();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  peak.live = Math.max(peak.live, heapUsed + arrayBuffers);
}

await withShards(fileURLToPath(new URL('.', import.meta.url)), 2, async ([a, b]) => {
  // Samples while the mover holds a piece: at the first write to the target after each progress.
  let isDue = true;
  const target: Kv = {
    ...b!,
    batch(writes, options) {
      if (isDue && writes.length > 10) {
        isDue = false;
        sample();
      }
      return b!.batch(writes, options);
    },
  };
  const shards = { a: a!, b: target };
  const kv = await openSharded({ name: 'bench', map: a!, shards, splitAt: ['z'] });
  await fill(kv, setting('megabytes') * 1_000, VALUE);
  await kv.move({ gte: 'key-', lt: 'z' }, 'b', { onProgress: () => (isDue = true) });
  await kv.close();
});
if (peak.live === 0) throw new Error('the move wrote no piece, so its memory was not sampled');
console.log(JSON.stringify(peak));
