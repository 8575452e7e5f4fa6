/**
 * Validates a compactor's result before the manifest references it.
 *
 * Checks the table metadata, file numbers and sizes; the checksums of header, footer, index and
 * filter; that every input entry was written or dropped; the first and last keys; and that the
 * tables are sorted, disjoint and within the job's key and sequence ranges. Individual entries are
 * not checked, which would cost as much as the compaction.
 *
 * Cost per table: opening it, reading two blocks, and a no-op sync.
 */

import { StorageError } from '@ds/storage';
import type { Cursor, TombstoneFragment } from '@ds/storage/internal';
import { compareBytes } from '@ds/storage/internal';
import { contains, extentOf, type KeyExtent, overlap } from '../table/key-range.ts';
import { RunCursor } from '../table/run-cursor.ts';
import type { TableSet } from '../table/table-cache.ts';
import type { TableFacts } from '../table/table-file.ts';
import { type CompactionJob, jobEntries } from './compaction-job.ts';
import type { Written } from './table-output.ts';

/**
 * Resolves with the output tables of `job`, or rejects with the reason why the result is invalid.
 */
export async function checkedTables(
  job: CompactionJob,
  { tables: claimed, entriesDropped }: Written,
  tables: TableSet,
): Promise<readonly TableFacts[]> {
  if (!Array.isArray(claimed) || !claimed.every(isTableFacts)) {
    throw invalidResultError(job, 'malformed table metadata');
  }
  const result: readonly TableFacts[] = claimed;
  checkTogether(job, result, entriesDropped);
  for (const facts of result) {
    const file = { facts, versions: 0, open: undefined };
    try {
      const { file: opened } = tables.reader(file);
      checkContents(job, facts, new RunCursor([file], tables), tables.reader(file).tombstones());
      // The compactor has already synced the file. This sync only yields to other work.
      await opened.datasync();
    } finally {
      tables.close(file);
    }
  }
  return result;
}

/** Whether a job id or table number is in the range of file numbers reserved for the job. */
export function isOfJob(
  number: number,
  { id, maxTables }: Pick<CompactionJob, 'id' | 'maxTables'>,
): boolean {
  return number >= id && number < id + maxTables;
}

function checkTogether(
  job: CompactionJob,
  result: readonly TableFacts[],
  entriesDropped: number,
): void {
  const all = [...job.inputs, ...job.below];
  const extent = extentOf(all);
  const minSequence = Math.min(...all.map((facts) => facts.minSequence));
  const maxSequence = Math.max(...all.map((facts) => facts.maxSequence));

  let previous: TableFacts | undefined;
  let entries = 0;
  for (const facts of result) {
    const { number } = facts;
    if (!isOfJob(number, job)) {
      throw invalidResultError(job, `table ${number} is outside the job's file numbers`);
    }
    if (facts.minSequence < minSequence || facts.maxSequence > maxSequence) {
      throw invalidResultError(job, `table ${number} has sequences outside the inputs' range`);
    }
    if (!contains(extent, facts)) {
      throw invalidResultError(job, `table ${number} has keys outside the inputs' range`);
    }

    if (previous !== undefined) {
      const isNext = compareBytes(previous.smallest, facts.smallest) < 0;
      if (number <= previous.number || !isNext || overlap(previous, facts)) {
        throw invalidResultError(job, `table ${number} is out of order`);
      }
    }
    entries += facts.entries;
    previous = facts;
  }

  if (entries + entriesDropped !== jobEntries(job)) {
    throw invalidResultError(job, 'entries are missing');
  }
}

/** Checks that the table's first and last keys match its metadata. */
function checkContents(
  job: CompactionJob,
  facts: TableFacts,
  cursor: Cursor,
  fragments: readonly TombstoneFragment[],
): void {
  const extents: KeyExtent[] = [];
  const end = fragments.at(-1)?.end;
  if (end !== undefined) {
    extents.push({ smallest: fragments[0]!.start, largest: end, openEnd: true });
  }
  cursor.first();
  if (cursor.valid) {
    const smallest = cursor.keyBytes.slice(cursor.keyStart, cursor.keyEnd);
    cursor.last();
    const largest = cursor.keyBytes.slice(cursor.keyStart, cursor.keyEnd);
    extents.push({ smallest, largest, openEnd: false });
  }
  const isRight =
    extents.length > 0 &&
    cursor.valid === facts.entries > 0 &&
    fragments.length === facts.rangeTombstones &&
    isSame(extentOf(extents), facts);
  if (!isRight) throw invalidResultError(job, `table ${facts.number} does not match its metadata`);
}

function isSame(a: KeyExtent, b: KeyExtent): boolean {
  return contains(a, b) && contains(b, a);
}

function isTableFacts(value: unknown): value is TableFacts {
  if (typeof value !== 'object' || value === null) return false;
  const facts = value as Record<keyof TableFacts, unknown>;
  const { number, bytes, entries, tombstones, rangeTombstones, minSequence, maxSequence } = facts;
  return (
    [number, bytes, entries, tombstones, rangeTombstones, minSequence, maxSequence].every(
      (each) => Number.isSafeInteger(each) && (each as number) >= 0,
    ) &&
    facts.smallest instanceof Uint8Array &&
    facts.largest instanceof Uint8Array &&
    typeof facts.openEnd === 'boolean'
  );
}

function invalidResultError({ id, directory }: CompactionJob, reason: string): StorageError {
  return new StorageError('STORAGE_IO', `invalid result of compaction ${id}: ${reason}`, {
    path: directory,
  });
}
