/**
 * Tiered compaction: picks whole sorted runs to merge.
 *
 * Each table of level 0 and each deeper level is one sorted run, and deeper runs are older. That is
 * also true under leveled compaction, so both use the same files and a store can switch at will.
 *
 * 1. While a level is empty, the run above it moves down, which rewrites nothing.
 * 2. If a quarter of the entries may be deleted, all runs are merged. Tombstones are small, so the
 *    next rules would leave them above the oldest run indefinitely.
 * 3. Once level 0 is full too, it is merged with level 1, and with each further run that is no
 *    larger than the newer ones together.
 * 4. If the newer runs then have twice the size of the oldest, the merge includes all runs. This
 *    bounds the space of overwritten entries.
 *
 * Invariant: a merge takes runs of consecutive ages, so the order of the runs stays that of their
 * sequences. Cost: a merge needs free space for a copy of its inputs. Source: RocksDB's universal
 * compaction; Dayan and Idreos, "Dostoevsky" (2018), compare tiering and leveling.
 */
import { LEVELS, type Version } from '../levels/version.ts';
import { extentOf } from '../table/key-range.ts';
import type { Compaction, CompactionLimits } from './leveled.ts';
import { withTinyNeighbours } from './tiny-tables.ts';

const LAST_LEVEL = LEVELS - 1;
const MAX_DELETED_SHARE = 1 / 4;
/** The size of the newer runs, as a multiple of the oldest, at which all are merged. */
const MAX_SIZE_AMPLIFICATION = 2;

/** Returns the next move or merge, or `undefined` if the store has room for another run. */
export function pickTiered(version: Version, limits: CompactionLimits): Compaction | undefined {
  const move = moveIntoEmptyLevel(version);
  if (move !== undefined) return move;
  if (isMostlyDeleted(version)) return mergeDownTo(version, LAST_LEVEL, limits);
  const { levels, levelBytes, bytes } = version;
  if (levels[0]!.length < limits.levelZeroTrigger) return undefined;
  const oldestBytes = levelBytes[LAST_LEVEL]!;
  if (bytes - oldestBytes >= MAX_SIZE_AMPLIFICATION * oldestBytes) {
    return mergeDownTo(version, LAST_LEVEL, limits);
  }
  let level = 1;
  let mergedBytes = levelBytes[0]! + levelBytes[1]!;
  while (level < LAST_LEVEL && levelBytes[level + 1]! <= mergedBytes) {
    level += 1;
    mergedBytes += levelBytes[level]!;
  }
  return mergeDownTo(version, level, limits);
}

/** Fills the deepest empty level with the oldest run above it. */
function moveIntoEmptyLevel({ levels }: Version): Compaction | undefined {
  const outputLevel = levels.findLastIndex((tables) => tables.length === 0);
  const level = levels.findLastIndex((tables, each) => each < outputLevel && tables.length > 0);
  if (level < 0) return undefined;
  // Level 0 lists its tables newest first, and only the oldest may move below the others.
  const inputs = level === 0 ? levels[0]!.slice(-1) : levels[level]!;
  return { level, inputs, between: [], outputLevel, below: [] };
}

/** Tombstones in the oldest run do not count: a snapshot has kept them, and would do so again. */
function isMostlyDeleted({ levels }: Version): boolean {
  let values = 0;
  let tombstones = 0;
  for (const [level, tables] of levels.entries()) {
    for (const { facts } of tables) {
      values += facts.entries - facts.tombstones;
      if (level < LAST_LEVEL) tombstones += facts.tombstones;
    }
  }
  return tombstones > 0 && tombstones >= values * MAX_DELETED_SHARE;
}

/** Merges all runs above `outputLevel` into it. */
function mergeDownTo(version: Version, outputLevel: number, limits: CompactionLimits): Compaction {
  const [inputs = [], ...between] = version.levels.slice(0, outputLevel);
  const extent = extentOf([...inputs, ...between.flat()].map(({ facts }) => facts));
  const below = version.overlapping(outputLevel, extent);
  return withTinyNeighbours(version, { level: 0, inputs, between, outputLevel, below }, limits);
}
