import type { StreamWrite } from '../journal.ts';
import { sizeIfLong } from './batch-builder.ts';
import { type EncodedRecord, encodeRecord } from './encode-record.ts';

/** A write as it waits for its commit: nothing of it is the caller's any more. */
export interface PreparedWrite {
  readonly stream: string;
  readonly expectedVersion: number | 'exists' | undefined;
  readonly records: readonly EncodedRecord[];
}

/** @throws {RangeError} for a record that the store would refuse, and with it the whole group */
export function prepare(write: StreamWrite, maxBytes: number): PreparedWrite {
  const { stream, expectedVersion } = write;
  const records = write.records.map(encodeRecord);
  for (const record of records) {
    const bytes = sizeIfLong(stream, record, maxBytes);
    if (bytes <= maxBytes) continue;
    throw new RangeError(
      `append: a record for '${stream}' takes ${bytes} bytes, and the store's longest ` +
        `value has ${maxBytes}; keep what is large elsewhere, or raise the store's maxValueBytes`,
    );
  }
  return { stream, expectedVersion, records };
}
