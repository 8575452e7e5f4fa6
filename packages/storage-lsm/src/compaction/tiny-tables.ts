/**
 * Keeps tiny tables from piling up.
 *
 * Each process leaves a table, however little it writes. If the keys only ascend, those tables
 * overlap nothing, so compactions would move them down and never merge them. A compaction of tiny
 * tables therefore also takes in the tiny tables beside its key range in the output level, which
 * makes it a merge. The result is taken in by the next such compaction, until it is tiny no more.
 *
 * Cost: such a compaction reads less than two tiny tables' worth of extra bytes on each side.
 */
import { totalBytes, type Version } from '../levels/version.ts';
import type { ResolvedOptions } from '../options.ts';
import { extentOf } from '../table/key-range.ts';
import type { TableFile } from '../table/table-file.ts';
import type { Compaction } from './leveled.ts';

/** On each side. It bounds the files that one compaction opens in a store that has thousands. */
const MAX_NEIGHBOURS = 100;

export type TableSizes = Pick<ResolvedOptions, 'tableBytes' | 'memtableBytes'>;

/** Adds the tiny neighbours to `below`, if the compaction's own tables are tiny on average. */
export function withTinyNeighbours(
  version: Version,
  compaction: Compaction,
  { tableBytes, memtableBytes }: TableSizes,
): Compaction {
  // The table of a full memtable is larger even when compressed, so a sequential load still moves.
  const tinyBytes = Math.min(tableBytes / 4, memtableBytes / 16);
  const { inputs, between, outputLevel, below } = compaction;
  const sources = [inputs, ...between].flat();
  if (totalBytes(sources) >= sources.length * tinyBytes) return compaction;

  const tables = version.levels[outputLevel]!;
  const { smallest } = extentOf(sources.map(({ facts }) => facts));
  const from = version.indexFor(outputLevel, smallest);
  const to = from + below.length;
  const before = countTiny(tables.slice(0, from).reverse(), tinyBytes);
  const after = countTiny(tables.slice(to), tinyBytes);
  return { ...compaction, below: tables.slice(from - before, to + after) };
}

/** Counts the leading tiny tables, until they are not tiny together. */
function countTiny(tables: readonly TableFile[], tinyBytes: number): number {
  let count = 0;
  let bytes = 0;
  for (const { facts } of tables) {
    if (facts.bytes >= tinyBytes || bytes >= tinyBytes || count === MAX_NEIGHBOURS) break;
    count += 1;
    bytes += facts.bytes;
  }
  return count;
}
