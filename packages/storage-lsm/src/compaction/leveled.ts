/**
 * Leveled compaction: picks the tables to compact next.
 *
 * In a level that exceeds its target size, picks the table with the lowest ratio of overlapping
 * bytes in the next level to its own bytes. All tables of level 0 are compacted together. A table
 * that overlaps nothing is moved without being rewritten (a trivial move), as in a sequential load.
 * Tiny tables are merged with their neighbours instead (tiny-tables.ts).
 *
 * Cost: each byte is rewritten about fan-out times per level. Source: O'Neil et al., "The
 * Log-Structured Merge-Tree" (1996); the leveled form is LevelDB's (Dean and Ghemawat, 2011).
 */
import { compareBytes } from '@ds/storage/internal';
import { SNAPPY, STORED } from '../block/block-codec.ts';
import { LEVELS, totalBytes, type Version, type VersionEdit } from '../levels/version.ts';
import type { ResolvedOptions } from '../options.ts';
import { extentOf, type KeyExtent, overlap, unionOf } from '../table/key-range.ts';
import type { TableFacts, TableFile } from '../table/table-file.ts';
import type { TableShape } from '../table/table-writer.ts';
import type { CompactionJob, JobShape } from './compaction-job.ts';
import { type TableSizes, withTinyNeighbours } from './tiny-tables.ts';

const LEVEL_GROWTH = 10;
/**
 * A job reserves `SPARE_NUMBERS` file numbers, plus `NUMBERS_PER_TABLE` per table's worth of input.
 * Numbers are free, and compressed input may expand many times over.
 */
const SPARE_NUMBERS = 16;
const NUMBERS_PER_TABLE = 64;

export interface Compaction {
  /** `inputs` from `level` are merged with `below`, the overlapping tables of `outputLevel`. */
  readonly level: number;
  readonly inputs: readonly TableFile[];
  /** Further inputs: all tables of the levels `level + 1`, `level + 2` and so on. */
  readonly between: readonly (readonly TableFile[])[];
  readonly outputLevel: number;
  readonly below: readonly TableFile[];
}

/** The tables that a compaction takes out of their levels. */
export function sourcesOf({ inputs, between }: Compaction): TableFile[] {
  return [...inputs, ...between.flat()];
}

export type CompactionLimits = Pick<
  ResolvedOptions,
  'compaction' | 'levelZeroTrigger' | 'levelOneBytes'
> &
  TableSizes;

/** Returns the next compaction, or `undefined` if every level is within its target size. */
export function pickCompaction(version: Version, limits: CompactionLimits): Compaction | undefined {
  let best = -1;
  // A score is a level's size relative to its target, and is due from 1 on. Level 0 counts tables,
  // because a read may have to search each. Of equal scores, the upper level wins.
  let bestScore = 1;
  for (let level = 0; level < LEVELS - 1; level += 1) {
    const score =
      level === 0
        ? version.levels[0]!.length / limits.levelZeroTrigger
        : version.levelBytes[level]! / levelCapacityBytes(level, limits);
    if (score < bestScore || (score === bestScore && best >= 0)) continue;
    best = level;
    bestScore = score;
  }
  if (best < 0) return undefined;
  const table = best === 0 ? undefined : cheapestTable(version, best);
  return withTinyNeighbours(version, compactionOf(version, best, table), limits);
}

/** The compaction that moves `table` of `level`, or all of level 0, down by one level. */
export function compactionOf(
  version: Version,
  level: number,
  table: TableFile | undefined,
): Compaction {
  const inputs = table === undefined ? version.levels[level]! : [table];
  const extent = extentOf(inputs.map(({ facts }) => facts));
  const outputLevel = level + 1;
  return {
    level,
    inputs,
    between: [],
    outputLevel,
    below: version.overlapping(outputLevel, extent),
  };
}

/**
 * The next step in removing a level that the store is too small to need, as after tiered compaction
 * or a large deletion. The level above it would never overflow, so its overwritten and deleted
 * entries would stay. That level is first compacted into it, and the result then moves up.
 */
export function pickLevelRemoval(
  version: Version,
  limits: CompactionLimits,
): Compaction | undefined {
  const { levels, levelBytes } = version;
  const deepest = levels.findLastIndex((tables) => tables.length > 0);
  const above = deepest - 1;
  if (above < 1) return undefined;
  // The margin keeps a level that has just overflowed from being refilled.
  const bytes = levelBytes[above]! + levelBytes[deepest]!;
  if (bytes > levelCapacityBytes(above, limits) / 2) return undefined;
  if (levels[above]!.length > 0) return compactionOf(version, above, levels[above]![0]);
  return { level: deepest, inputs: levels[deepest]!, between: [], outputLevel: above, below: [] };
}

/** Target size of `level`, in bytes. */
export function levelCapacityBytes(level: number, { levelOneBytes }: CompactionLimits): number {
  return levelOneBytes * LEVEL_GROWTH ** (level - 1);
}

/** Compaction debt: the bytes by which the levels exceed their target sizes. */
export function debtBytes(version: Version, limits: CompactionLimits): number {
  let debt = version.levels[0]!.length >= limits.levelZeroTrigger ? version.levelBytes[0]! : 0;
  // Tiers have no target size.
  if (limits.compaction === 'tiered') return debt;
  for (let level = 1; level < LEVELS - 1; level += 1) {
    debt += Math.max(0, version.levelBytes[level]! - levelCapacityBytes(level, limits));
  }
  return debt;
}

/**
 * Whether the compaction is a trivial move: nothing in the next level overlaps, the inputs are
 * disjoint, and they contain no tombstone that a rewrite could drop.
 */
export function isMove(version: Version, compaction: Compaction): boolean {
  const { outputLevel, below } = compaction;
  // A compaction within one level exists only to rewrite its table.
  if (below.length > 0 || outputLevel === compaction.level) return false;
  const sorted = sourcesOf(compaction)
    .map(({ facts }) => facts)
    .sort((a, b) => compareBytes(a.smallest, b.smallest));
  if (sorted.some((facts, i) => i > 0 && overlap(sorted[i - 1]!, facts))) return false;
  const hasTombstones = sorted.some((facts) => facts.tombstones + facts.rangeTombstones > 0);
  return !hasTombstones || beneath(version, outputLevel, extentOf(sorted)).length > 0;
}

/** Converts a compaction to a serializable job whose file numbers start at `id`. */
export function jobOf(
  version: Version,
  compaction: Compaction,
  {
    id,
    snapshots,
    options,
  }: { id: number; snapshots: readonly number[]; options: ResolvedOptions },
): CompactionJob {
  const { directory, tableBytes } = options;
  const { level, outputLevel, below } = compaction;
  const inputs = sourcesOf(compaction);
  const all = [...inputs, ...below];
  const extent = extentOf(all.map(({ facts }) => facts));
  return {
    id,
    directory,
    level,
    inputs: inputs.map(({ facts }) => facts),
    below: below.map(({ facts }) => facts),
    beneath: beneath(version, outputLevel, extent),
    snapshots,
    maxTables: SPARE_NUMBERS + NUMBERS_PER_TABLE * Math.ceil(totalBytes(all) / tableBytes),
    shape: shapeOf(options),
    codecIds: [options.compression ?? SNAPPY, ...options.codecs]
      .filter((codec) => codec !== SNAPPY)
      .map((codec) => codec.id),
    tableBytes,
  };
}

/** The version edit that replaces a compaction's inputs with `added`. */
export function compactionEdit(
  { level, inputs, between, outputLevel, below }: Compaction,
  added: readonly TableFacts[],
): VersionEdit {
  return {
    removed: [
      ...[inputs, ...between].flatMap((tables, depth) =>
        tables.map(({ facts }) => ({ level: level + depth, number: facts.number })),
      ),
      ...below.map(({ facts }) => ({ level: outputLevel, number: facts.number })),
    ],
    added: added.map((facts) => ({ level: outputLevel, facts })),
  };
}

/** Sorted key ranges of the tables below `level` that overlap `extent`. */
function beneath(version: Version, level: number, extent: KeyExtent): KeyExtent[] {
  const extents: KeyExtent[] = [];
  for (let lower = level + 1; lower < LEVELS; lower += 1) {
    for (const { facts } of version.overlapping(lower, extent)) {
      const { smallest, largest, openEnd } = facts;
      extents.push({ smallest, largest, openEnd });
    }
  }
  return unionOf(extents);
}

export function shapeOf(options: TableShape): JobShape {
  const { storeId, blockBytes, bloomBitsPerKey, compression } = options;
  return { storeId, blockBytes, bloomBitsPerKey, codec: compression?.id ?? STORED };
}

function cheapestTable(version: Version, level: number): TableFile {
  let cheapest: TableFile | undefined;
  let lowestRatio = Number.POSITIVE_INFINITY;
  for (const table of version.levels[level]!) {
    const ratio = totalBytes(version.overlapping(level + 1, table.facts)) / table.facts.bytes;
    if (ratio >= lowestRatio) continue;
    cheapest = table;
    lowestRatio = ratio;
  }
  return cheapest!;
}
