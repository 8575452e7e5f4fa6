/** WordNet ten times over, under different ids. The harness limits this program's heap. */
import { getHeapStatistics } from 'node:v8';
import { inFolder } from '../folder.ts';
import { type Definition, definitions } from './datasets.ts';
import { inBatches, TextOnDisk } from './on-disk.ts';
import { elapsedMs, meanMicroseconds, wordPairs } from './workload.ts';

function* copies(): Generator<Definition> {
  for (let copy = 0; copy < 10; copy += 1) {
    for (const each of definitions()) yield { ...each, id: `${copy}/${each.id}` };
  }
}

await inFolder(async (folder) => {
  const text = new TextOnDisk(folder);
  const some: Definition[] = [];
  let heapBytes = 0;
  await text.open();
  const indexingMs = await elapsedMs(() =>
    inBatches(copies(), async (batch) => {
      some.push(batch[0]!);
      await text.add(batch);
      heapBytes = Math.max(heapBytes, getHeapStatistics().used_heap_size);
    }),
  );
  const pairs = wordPairs(some);
  const queryUs = meanMicroseconds(pairs, text.search);
  const { documents } = text.index.status();
  const { bytes } = text.index.store.status();
  await text.close();
  const reopenMs = await elapsedMs(() => text.open());
  await text.close();
  const figures = [
    ['documents', 'count', documents, 'ours >= 1177910'],
    ['indexing', 'ms', indexingMs, null],
    ['two-word query', 'µs', queryUs, null],
    ['reopen', 'ms', reopenMs, 'ours <= 50'],
    ['peak heap', 'MB', heapBytes / 1e6, 'ours <= 128'],
    ['peak resident memory', 'MB', process.resourceUsage().maxRSS / 1e3, null],
    ['on disk', 'MB', bytes / 1e6, null],
  ];
  console.log(JSON.stringify(figures));
});
