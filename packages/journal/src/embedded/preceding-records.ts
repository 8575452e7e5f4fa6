/**
 * Tells a `with` function which records precede its append, so that data derived from records can
 * stay in journal order although not every writer maintains it.
 *
 * A group starts only after the previous one is durable. So each preceding record is either readable
 * in the store, or belongs to the open group and shares the fate of the append.
 */
import type { Reader } from '@ds/storage';
import type { JournalRecord } from '../journal.ts';
import { categoryOf } from '../validate.ts';
import type { Appender } from './appender.ts';
import { PageReader, type Source } from './page-reader.ts';
import { CATEGORY, readList } from './stream-index.ts';

export interface PrecedingOptions {
  readonly categories: readonly string[];
  /** An exclusive position; 0 for all retained records. */
  readonly after: number;
  /** The most committed records to read. */
  readonly limit: number;
}

export interface Preceding {
  /** The position of the last record of any category. The append continues at the next one. */
  readonly end: number;
  /** In journal order. Undefined if there are more than the limit. */
  readonly records: readonly JournalRecord[] | undefined;
}

export function precedingRecords(
  source: Source,
  appender: Appender,
  { categories, after, limit }: PrecedingOptions,
): Preceding {
  const end = appender.end.position;
  const changed = categories.filter((category) => appender.lastPositionIn(category) > after);
  const records: JournalRecord[] = [];
  if (changed.length === 0) return { end, records };
  // Appends in flight finish although the journal is closing.
  const open = { ...source, isClosed: () => false };
  // If `after` is in the open group, a reader of the store would reject it as past the end.
  for (const category of after < source.end().position ? changed : []) {
    const options = { category, after: cursorIn(source.store, category, after) };
    for (const page of new PageReader(open, options).pagesNow()) {
      if (records.push(...page) > limit) return { end, records: undefined };
    }
  }
  records.sort((a, b) => a.position - b.position);
  for (const record of appender.uncommitted(after)) {
    if (changed.includes(categoryOf(record.stream)!)) records.push(record);
  }
  return { end, records };
}

/**
 * The `after` option by which a reader that has reached a position continues in one category.
 *
 * A category that has begun since then is read from its start. Its index inherits the position of
 * the last expired tombstone of any category (see `forgottenIn`), so the position itself could be
 * rejected although the reader has missed nothing. With 0, retention is still reported.
 * @param position 0 for all retained records
 */
export function cursorIn(store: Reader, category: string, position: number): number | undefined {
  if (position === 0) return undefined;
  return (readList(store, CATEGORY, category)?.id ?? 0) > position ? 0 : position;
}
