/** Reads the keys of a coordination machine, or of a snapshot of one. */
import { checkNarrowing, checkOptions, type Fields, flag, integer } from '@ds/internal';
import type { Entry, Reader } from '@ds/storage';
import { keyBytes } from './commands.ts';
import { type CoordinationRecord, decodeRecord, recordKey } from './records.ts';
import { bytesOf, type Text, text } from './text.ts';

/** Reads the keys of a coordination machine or of its snapshot. */
export interface CoordinationReader {
  /** Returns a key's record, or undefined if it is absent. */
  lookup(key: Text): CoordinationRecord | undefined;
  /**
   * Iterates lazily over the keys that start with `prefix`, in byte order. Without arguments, or with
   * `''`, those are all keys. A prefix that is `undefined` is a `TypeError`.
   */
  entries(
    ...selection: [] | [prefix: Text, options?: EntriesOptions]
  ): Iterable<readonly [key: Uint8Array, record: CoordinationRecord]>;
}

/** Options of {@link CoordinationReader.entries}. */
export interface EntriesOptions {
  /** Start after this key, typically the last key of the previous page. */
  readonly after?: Text | undefined;
  /** Maximum number of entries. @default all */
  readonly limit?: number | undefined;
  /** Return views instead of copies, valid until the next iteration step. @default false */
  readonly views?: boolean | undefined;
}

const FIELDS: Fields<EntriesOptions> = { after: text, limit: integer(0), views: flag };

export function lookupIn(reader: Reader, key: Text): CoordinationRecord | undefined {
  const stored = reader.get(recordKey(keyBytes(key)));
  return stored && decodeRecord(stored);
}

export function entriesIn(
  reader: Reader,
  selection: Parameters<CoordinationReader['entries']>,
): Iterable<readonly [key: Uint8Array, record: CoordinationRecord]> {
  const [, options] = selection;
  const { after, ...rest } = checkOptions('entries', options, FIELDS);
  const prefix = recordKey(prefixOf('entries', selection));
  const gt = after === undefined ? undefined : recordKey(bytesOf('entries: after', after));
  return records(reader.range({ ...rest, prefix, gt }));
}

/** Returns the prefix that `given` begins with. It may be omitted, but not be `undefined`. */
export function prefixOf(who: string, given: readonly [Text?, ...unknown[]]): Uint8Array {
  if (given.length > 0) checkNarrowing(who, { prefix: given[0] }, 'prefix');
  return bytesOf(`${who}: the prefix`, given.length === 0 ? '' : given[0]!);
}

function* records(
  entries: Iterable<Entry>,
): Iterable<readonly [key: Uint8Array, record: CoordinationRecord]> {
  for (const { key, value } of entries) yield [key.subarray(1), decodeRecord(value)];
}
