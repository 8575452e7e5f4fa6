/** Reads the keys of a coordination machine, or of a snapshot of one. */
import { checkOptions, type Fields, flag, integer } from '@ds/internal';
import type { Entry, Reader } from '@ds/storage';
import { keyBytes } from './commands.ts';
import { type CoordinationRecord, decodeRecord, recordKey } from './records.ts';
import { bytesOf, type Text, text } from './text.ts';

export interface CoordinationReader {
  lookup(key: Text): CoordinationRecord | undefined;
  /** The keys that begin with `prefix`, in the order of their bytes. Cost: as the loop goes on. */
  entries(
    prefix?: Text,
    options?: EntriesOptions,
  ): Iterable<readonly [key: Uint8Array, record: CoordinationRecord]>;
}

export interface EntriesOptions {
  /** Only keys behind this one: the last that was seen. */
  readonly after?: Text | undefined;
  /** At most so many. @default all */
  readonly limit?: number | undefined;
  /** Copies nothing: keys and values last until the next step. @default false */
  readonly views?: boolean | undefined;
}

const FIELDS: Fields<EntriesOptions> = { after: text, limit: integer(0), views: flag };

export function lookupIn(reader: Reader, key: Text): CoordinationRecord | undefined {
  const stored = reader.get(recordKey(keyBytes(key)));
  return stored && decodeRecord(stored);
}

export function entriesIn(
  reader: Reader,
  begin: Text = '',
  options?: EntriesOptions,
): Iterable<readonly [key: Uint8Array, record: CoordinationRecord]> {
  const { after, ...rest } = checkOptions('entries', options, FIELDS);
  const prefix = recordKey(bytesOf('entries: the prefix', begin));
  const gt = after === undefined ? undefined : recordKey(bytesOf('entries: after', after));
  return records(reader.range({ ...rest, prefix, gt }));
}

function* records(
  entries: Iterable<Entry>,
): Iterable<readonly [key: Uint8Array, record: CoordinationRecord]> {
  for (const { key, value } of entries) yield [key.subarray(1), decodeRecord(value)];
}
