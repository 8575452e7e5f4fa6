/**
 * Reclaims the space of deleted entries when the disk is full.
 *
 * A normal compaction needs free space for all of its inputs, which may be most of the store.
 * Instead, tables are rewritten one at a time, without the entries that newer tables have deleted
 * or overwritten. The newer tables are unchanged, so readers see the same data.
 *
 * Cost: free space for one table, and reading the overlapping parts of the newer tables.
 */
import { type Cursor, MergeCursor, mergeFragments } from '@ds/storage/internal';
import { Retention } from '../compaction/retention.ts';
import { TableOutput } from '../compaction/table-output.ts';
import type { Version } from '../levels/version.ts';
import type { ResolvedOptions } from '../options.ts';
import { endsBefore } from '../table/key-range.ts';
import { RunCursor } from '../table/run-cursor.ts';
import type { TableSet } from '../table/table-cache.ts';
import type { TableFacts, TableFile } from '../table/table-file.ts';

export interface TrimmingContext {
  readonly options: ResolvedOptions;
  readonly tables: TableSet;
  /** Sequence numbers of the open snapshots, ascending. */
  readonly snapshots: readonly number[];
  newFileNumber(): number;
  /** Called between slices; return `false` to cancel. */
  onSlice(): Promise<boolean>;
}

/**
 * Whether a table of level 0 can be trimmed. Its replacement has a higher file number, and is thus
 * read first. That is correct only if it shares no key with a newer table: a snapshot would keep
 * overwritten entries, and a range tombstone is never dropped.
 */
export function canTrimInLevelZero({ facts }: TableFile, snapshots: readonly number[]): boolean {
  return snapshots.length === 0 && facts.rangeTombstones === 0;
}

/** The newer tables that overlap `table`, newest first. Empty if none has tombstones. */
export function tablesAbove(version: Version, level: number, { facts }: TableFile): TableFile[] {
  const above: TableFile[] =
    level === 0 ? version.overlapping(0, facts).filter((t) => t.facts.number > facts.number) : [];
  for (let upper = 0; upper < level; upper += 1) above.push(...version.overlapping(upper, facts));
  const deletes = above.some((each) => each.facts.tombstones + each.facts.rangeTombstones > 0);
  return deletes ? above : [];
}

/** Resolves with the tables that replace `table`, or with `undefined` if cancelled. */
export async function trimTable(
  table: TableFile,
  above: readonly TableFile[],
  context: TrimmingContext,
): Promise<readonly TableFacts[] | undefined> {
  const { options, tables, snapshots, newFileNumber, onSlice } = context;
  const { fileSystem, directory, mergeSliceBytes: sliceBytes } = options;
  const own = new RunCursor([table], tables, { scan: true });
  own.first();
  const others = above.map((each) => new RunCursor([each], tables));
  for (const cursor of others) cursor.seek(table.facts.smallest);
  const merged = new MergeCursor([own, ...others], false);
  const fragmentsOf = (each: TableFile) => tables.reader(each).tombstones();
  const withRanges = [table, ...above].filter(({ facts }) => facts.rangeTombstones > 0);
  const retention = new Retention({
    snapshots,
    fragments: mergeFragments(withRanges.map(fragmentsOf)),
    // Deeper levels may hold older versions of the deleted keys.
    nothingBelow: () => false,
  });
  const output = new TableOutput({
    fileSystem,
    directory,
    sliceBytes,
    newFileNumber,
    onSlice,
    shape: options,
    tableBytes: Number.POSITIVE_INFINITY,
    retention: {
      keeps: (entry: Cursor) => retention.keeps(entry) && entry === own,
      *keptFragments() {
        if (table.facts.rangeTombstones > 0) yield* fragmentsOf(table);
      },
    },
  });
  const written = await output.write({
    // Stop at the end of the table being rewritten; the rest of the newer tables is irrelevant.
    get top() {
      const { top } = merged;
      return own.valid && top && !endsBefore(table.facts, keyOf(top)) ? top : undefined;
    },
    advance: () => merged.advance(),
  });
  return written?.tables;
}

const keyOf = ({ keyBytes, keyStart, keyEnd }: Cursor): Uint8Array =>
  keyBytes.subarray(keyStart, keyEnd);
