/**
 * Divides the merge of a sort among tasks by key range: parallel sorting by regular sampling.
 *
 * 1. A sorted run ends with a sparse index, which names the first key of some of its blocks.
 * 2. Every merging task takes the quantiles of the same indexes as the bounds of the ranges.
 * 3. It merges the blocks that may hold its range, and drops the keys outside it.
 *
 * Invariant: the bounds depend only on the runs, so the tasks agree on them without communicating.
 * Each key is in one range, and the ranges in order are the stable sort. A poor sample only makes
 * them unequal.
 */

import { countWhile } from '@ds/internal';
import { compareKeys, type Key } from './keys.ts';
import { encodePage } from './pages.ts';
import type { Order } from './plan.ts';
import { BLOCK_BYTES, type BlockRange, type Segment, type SegmentWriter } from './segments.ts';
import type { EncodedGroup, Group, Pages } from './shuffle.ts';
import { MAX_FAN_IN, type Workspace } from './workspace.ts';

/** The first key of a block that starts with a page, and the block's position in its run. */
type IndexEntry = [key: Key, block: number];
type Compare = (a: Key, b: Key) => number;

/**
 * The minimum size of one task's key range, in blocks of an average run. Adjacent ranges both read
 * the block at their boundary, so smaller ranges would repeat too much work.
 */
const MIN_BLOCKS_PER_RANGE = 8;

/** Writes the pages of a sorted run, and its index as the last block. */
export function writeIndexedRun(
  writer: SegmentWriter,
  pages: Iterable<Group[] | EncodedGroup>,
): BlockRange {
  let index: IndexEntry[] = [];
  let blocks = 0;
  let length = 0;
  for (const page of pages) {
    const line = encodePage(page);
    if (length > 0 && length + line.length > BLOCK_BYTES) {
      blocks += writer.end().count;
      index.push([Array.isArray(page) ? page[0]![0] : page.key, blocks]);
      length = 0;
    }
    writer.write(line);
    length += line.length;
  }
  blocks += writer.end().count;
  while (Buffer.byteLength(JSON.stringify(index)) >= BLOCK_BYTES) {
    index = index.filter((_, at) => at % 2 === 1);
  }
  writer.write(`${JSON.stringify(index)}\n`);
  return { first: writer.end().first - blocks, count: blocks + 1 };
}

/** Merges one range of indexed runs. A small sort leaves the later partitions empty. */
export async function* mergeRange(
  workspace: Workspace,
  runs: readonly Segment[],
  order: Order,
  { partition, partitions }: { readonly partition: number; readonly partitions: number },
): Pages {
  const blocksPerRun = runs.reduce((sum, { count }) => sum + count, 0) / (runs.length || 1);
  const ranges = Math.min(partitions, Math.floor(blocksPerRun / MIN_BLOCKS_PER_RANGE) || 1);
  if (partition >= ranges) return;
  const compare: Compare = order === 'descending' ? (a, b) => compareKeys(b, a) : compareKeys;
  const indexesOf = (some: readonly Segment[]): Promise<IndexEntry[][]> =>
    Promise.all(some.map((run) => (ranges === 1 ? [] : readIndex(workspace, run))));

  const stride = Math.ceil(runs.length / MAX_FAN_IN);
  const sampled = await indexesOf(runs.filter((_, at) => at % stride === 0));
  const sample = sampled.flatMap((index) => index.map(([key]) => key)).sort(compare);
  if (sample.length === 0 && partition > 0) return;
  // This task merges the keys from `low`, inclusive, to `high`, exclusive. The first task has no
  // lower bound, and the last has no upper bound.
  const quantile = (at: number) => sample[Math.floor((sample.length * at) / ranges)];
  const low = partition === 0 ? undefined : quantile(partition);
  const high = quantile(partition + 1);
  const isBefore = (key: Key): boolean => low !== undefined && compare(key, low) < 0;
  const isAfter = (key: Key): boolean => high !== undefined && compare(key, high) >= 0;

  const slices: Segment[] = [];
  while (slices.length < runs.length) {
    const batch = runs.slice(slices.length, slices.length + MAX_FAN_IN);
    for (const [at, index] of (stride === 1 ? sampled : await indexesOf(batch)).entries()) {
      const run = batch[at]!;
      // The values of `low` may begin before the first block that starts with it.
      const start = index.findLast(([key]) => isBefore(key))?.[1] ?? 0;
      const end = index.find(([key]) => isAfter(key))?.[1] ?? run.count - 1;
      slices.push({ ...run, first: run.first + start, count: end - start });
    }
  }
  for await (const page of workspace.merge(slices, order)) {
    const isLast = isAfter(page.at(-1)![0]);
    const groups = page.slice(
      countWhile(page, (group) => isBefore(group[0])),
      countWhile(page, (group) => !isAfter(group[0])),
    );
    if (groups.length > 0) yield groups;
    if (isLast) return;
  }
}

async function readIndex(workspace: Workspace, run: Segment): Promise<IndexEntry[]> {
  const block = { ...run, first: run.first + run.count - 1, count: 1 };
  for await (const [line] of workspace.lines(block)) return JSON.parse(line!) as IndexEntry[];
  throw new Error('a sorted run has no index');
}
