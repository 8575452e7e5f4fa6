/**
 * Reads pages of entries in lexicographic order of unsigned key bytes.
 *
 * A page is read synchronously, so it is a consistent snapshot; different pages of one scan may see
 * different states. A page ends at `limit` entries or `MAX_PAGE_BYTES`, but includes at least one
 * available entry, so that a scan always makes progress.
 *
 * Cost: O(entries returned), during which the event loop is blocked.
 */
import type { CoordinationReader, CoordinationRecord } from '@ds/raft/coordination';
import { KvError } from '../errors.ts';

export const MAX_PAGE_ENTRIES = 1_000;
export const MAX_PAGE_BYTES: number = 1024 * 1024;

/** A value and the log index of the write that stored it. */
export type Versioned = Pick<CoordinationRecord, 'version' | 'value'>;

export interface KvEntry extends Versioned {
  readonly key: Uint8Array;
}

export interface ScanRequest {
  /** Only keys that start with these bytes. @default all keys */
  readonly prefix?: Uint8Array | undefined;
  /** Only keys after this one, usually the last key of the previous page. */
  readonly after?: Uint8Array | undefined;
  /** At most this many entries, 1 to 1,000. @default 100 */
  readonly limit?: number | undefined;
}

export interface ScanPage<Entry = KvEntry> {
  readonly entries: readonly Entry[];
  /** Whether more entries follow this page. */
  readonly more: boolean;
}

/** @throws {KvError} `KV_BAD_REQUEST` for a limit out of range. */
export function readPage(
  reader: Pick<CoordinationReader, 'entries'>,
  { prefix, after, limit = 100 }: ScanRequest,
): ScanPage<KvEntry & CoordinationRecord> {
  if (!(Number.isInteger(limit) && limit >= 1 && limit <= MAX_PAGE_ENTRIES)) {
    throw new KvError('KV_BAD_REQUEST', `limit must be 1 to ${MAX_PAGE_ENTRIES}, got ${limit}`);
  }
  const entries: (KvEntry & CoordinationRecord)[] = [];
  let bytes = 0;
  for (const [key, record] of reader.entries(prefix ?? '', { after, limit: limit + 1 })) {
    bytes += key.length + record.value.length;
    if (entries.length === limit || (bytes > MAX_PAGE_BYTES && entries.length > 0)) {
      return { entries, more: true };
    }
    entries.push({ key, ...record });
  }
  return { entries, more: false };
}

/** The total size of a page's keys and values. */
export function pageBytes({ entries }: ScanPage): number {
  return entries.reduce((bytes, { key, value }) => bytes + key.length + value.length, 0);
}
