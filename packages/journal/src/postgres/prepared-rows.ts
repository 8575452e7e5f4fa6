/** A write as it waits for its commit: nothing of it is the caller's any more. */

import type { NewRecord, StreamWrite } from '../journal.ts';
import { categoryOf } from '../validate.ts';

/** PostgreSQL takes values of up to 1 GB, and a client has to hold them several times. */
const MAX_RECORD_BYTES = 64 * 2 ** 20;

export interface PreparedRow {
  readonly type: string;
  /** JSON, or `undefined` where the data is bytes. */
  readonly data: string | undefined;
  readonly bytes: Uint8Array | undefined;
  readonly metadata: string | undefined;
  readonly id: string | undefined;
  /** How long data and metadata are. */
  readonly length: number;
}

export interface PreparedRows extends Pick<StreamWrite, 'stream' | 'expectedVersion'> {
  readonly category: string | undefined;
  readonly rows: readonly PreparedRow[];
}

/** @throws {RangeError} for a record that is too long */
export function prepareRows(write: StreamWrite): PreparedRows {
  const { stream, expectedVersion, records } = write;
  const category = categoryOf(stream);
  return { stream, expectedVersion, category, rows: records.map((each) => prepare(stream, each)) };
}

function prepare(stream: string, { type, data = null, metadata, id }: NewRecord): PreparedRow {
  const row = {
    type,
    data: data instanceof Uint8Array ? undefined : JSON.stringify(data),
    bytes: data instanceof Uint8Array ? new Uint8Array(data) : undefined,
    metadata: metadata && JSON.stringify(metadata),
    id,
  };
  const length = (row.data ?? row.bytes)!.length + (row.metadata?.length ?? 0);
  if (length <= MAX_RECORD_BYTES) return { ...row, length };
  throw new RangeError(
    `append: a record for '${stream}' takes ${length} bytes, more than ${MAX_RECORD_BYTES}; ` +
      'keep what is large elsewhere',
  );
}
