import type { StreamWrite } from '../journal.ts';
import { sizeIfLong } from './batch-builder.ts';
import { type EncodedRecord, encodeRecord } from './encode-record.ts';

/** A write queued for commit. It shares no mutable data with the caller. */
export interface PreparedWrite {
  readonly stream: string;
  readonly expectedVersion: number | 'exists' | undefined;
  readonly records: readonly EncodedRecord[];
}

/** @throws {RangeError} if a record exceeds the store's limit and would fail its entire group */
export function prepare(write: StreamWrite, maxBytes: number): PreparedWrite {
  const { stream, expectedVersion } = write;
  const records = write.records.map(encodeRecord);
  for (const record of records) {
    const bytes = sizeIfLong(stream, record, maxBytes);
    if (bytes <= maxBytes) continue;
    throw new RangeError(
      `append: a record for '${stream}' takes ${bytes} bytes, but the store allows ${maxBytes} per value; store large data elsewhere, or raise the store's maxValueBytes`,
    );
  }
  return { stream, expectedVersion, records };
}
