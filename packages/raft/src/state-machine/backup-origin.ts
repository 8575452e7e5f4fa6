/**
 * Names the group of a snapshot that serves as a backup, if the backup's own header has no room for that.
 *
 * The id is a record that precedes all others, so the first chunk has it. Like the lineage, it is a cached
 * result of session 0, which no client has.
 */
import { compareBytes } from '@ds/storage/internal';
import { readU64, writeU64 } from '../big-endian.ts';
import { FIRST_KEY_OFFSET, type SnapshotRecord } from './machine-snapshot.ts';
import { SPACE, u64Key } from './store-keys.ts';

const KEY = /* @__PURE__ */ u64Key(SPACE.answer, 0, 2);

/** A restored state still has the record of its own backup, which is left out. */
export function* namingGroup(
  group: number,
  records: Iterable<SnapshotRecord>,
): Generator<SnapshotRecord> {
  const value = new Uint8Array(8);
  writeU64(value, 0, group);
  yield { key: KEY, value };

  for (const record of records) if (compareBytes(record.key, KEY) !== 0) yield record;
}

/** The group that a snapshot names, if any. */
export function groupNamedIn(firstChunk: Uint8Array): number | undefined {
  const valueAt = FIRST_KEY_OFFSET + KEY.length;
  const isNamed = compareBytes(firstChunk.subarray(FIRST_KEY_OFFSET, valueAt), KEY) === 0;
  return isNamed ? readU64(firstChunk, valueAt) : undefined;
}
