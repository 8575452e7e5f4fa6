/**
 * Purges the records of deleted streams, and expires tombstones.
 *
 * The deleting commit only frees the stream's name and stores a pending deletion. The records are
 * purged incrementally, so that deleting millions does not block writers; readers skip them in the
 * meantime. Each step is one commit, and after a crash the next open resumes the purge.
 */
import type { Operation, Reader } from '@ds/storage';
import { ByteReader, prefixBounds } from '@ds/storage/internal';
import { DELETED_KEPT_MS } from '../journal.ts';
import { categoryOf } from '../validate.ts';
import { positionOf, runsAt } from './batch.ts';
import { leastCheckpoint } from './checkpoints.ts';
import { idKey, lastNumber, numberKey, SPACE } from './keys.ts';
import { removeFromCategory, removeRecords } from './remove-records.ts';
import {
  decodeBlock,
  decodeList,
  encodeList,
  type Gaps,
  type PositionList,
  STREAM,
} from './stream-index.ts';

/** Index blocks purged per step: about a thousand records. */
const BLOCKS_PER_STEP = 64;
const TOMBSTONES_PER_STEP = 64;

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** Encodes a pending deletion: the stream's name and its index list. */
export function encodeDeletion(stream: string, list: PositionList): Uint8Array {
  const name = encoder.encode(stream);
  const rest = encodeList(STREAM, list);
  const value = new Uint8Array(2 + name.length + rest.length);
  value[0] = name.length;
  value[1] = name.length >>> 8;
  value.set(name, 2);
  value.set(rest, 2 + name.length);
  return value;
}

/** A deleted stream whose records are being purged. */
export interface PendingDeletion {
  readonly key: Uint8Array;
  readonly stream: string;
  readonly list: PositionList;
}

export function* pendingDeletions(store: Reader, limit?: number): Iterable<PendingDeletion> {
  const prefix = numberKey(SPACE.deletion, 0).subarray(0, 3);
  for (const { key, value } of store.range({ prefix, limit })) {
    const reader = new ByteReader(value, 'a deletion of the journal');
    const stream = decoder.decode(reader.take(reader.u8() + reader.u8() * 256));
    yield { key, stream, list: decodeList(STREAM, reader.take(reader.end - reader.at)) };
  }
}

/** Returns the operations of the next purge step; none if there is nothing to purge. */
export function clearDeleted(store: Reader): Operation[] {
  const [deletion] = pendingDeletions(store, 1);
  if (deletion === undefined) return [];
  const { stream, list } = deletion;
  const operations: Operation[] = [];
  const addresses: number[] = [];
  const first = numberKey(SPACE.streamBlock, list.id, 0);
  const blocks = store.range({ prefix: first.subarray(0, -7), limit: BLOCKS_PER_STEP });
  for (const { key, value } of blocks) {
    operations.push({ type: 'delete', key });
    addresses.push(...decodeBlock(value));
  }
  if (addresses.length === 0) {
    addresses.push(...list.newest);
    operations.push({ type: 'delete', key: deletion.key });
    operations.push({ type: 'deleteRange', ...prefixBounds(idKey(list.id, '')) });
  }
  return [
    ...operations,
    ...removeRecords(store, addresses),
    ...removeFromCategory(store, categoryOf(stream), addresses),
  ];
}

/** One step of tombstone expiry. */
export interface TombstoneExpiry {
  readonly operations: readonly Operation[];
  /** The highest position of the expired tombstones. */
  readonly forgotten: number;
  /** The cursor for the next step; 0 when the scan is complete. */
  readonly next: number;
}

/**
 * Removes old tombstones, which would otherwise grow without bound as streams are created and
 * deleted. A reader that resumes from before an expired tombstone gets `JOURNAL_REMOVED`.
 *
 * An abandoned consumer can pin many tombstones of its category. They do not block the others,
 * because each step examines a bounded number, starting at the previous step's cursor.
 */
export function expireTombstones(store: Reader, now: number, from: number): TombstoneExpiry {
  const operations: Operation[] = [];
  const groups = new Map<string | undefined, number[]>();
  const readUpTo = new Map<string | undefined, number>();
  const gte = numberKey(SPACE.tombstone, from);
  const { lt } = prefixBounds(gte.subarray(0, 3));
  let [count, next] = [0, 0];
  for (const { key } of store.range({ gte, lt, limit: TOMBSTONES_PER_STEP })) {
    const address = lastNumber(key);
    const [run] = runsAt(store, [address]);
    const { batch, from: index } = run!;
    if (now - batch.recordedAt <= DELETED_KEPT_MS) break;
    count += 1;
    if (count === TOMBSTONES_PER_STEP) next = address + 1;
    const category = categoryOf(batch.read(index, index)[0]!.stream);
    const least = readUpTo.getOrInsertComputed(category, () => leastCheckpoint(store, category));
    if (least < positionOf(address)) continue;
    operations.push({ type: 'delete', key });
    groups.set(category, [...(groups.get(category) ?? []), address]);
  }
  for (const [category, addresses] of groups) {
    const forgotten = positionOf(addresses.at(-1)!);
    operations.push(...removeFromCategory(store, category, addresses, { forgotten }));
  }
  const addresses = [...groups.values()].flat();
  operations.push(...removeRecords(store, addresses));
  return { operations, forgotten: Math.max(0, ...addresses.map(positionOf)), next };
}

/**
 * Returns the position up to which tombstones of `category` may have expired. A reader that resumes
 * from before it gets `JOURNAL_REMOVED`, because it may have missed a deletion.
 *
 * That position is normally stored with the category's list of record positions. This function
 * estimates it for a category that has no list, because it is new or was emptied. It starts from
 * the value for the whole journal, and lowers it to the lowest checkpoint of the category's
 * consumers. A tombstone expires only after they have all read it, so none of them has missed one.
 */
export function forgottenIn(
  store: Pick<Reader, 'range'>,
  category: string,
  { forgotten }: Pick<Gaps, 'forgotten'>,
): number {
  return forgotten === 0 ? 0 : Math.min(forgotten, leastCheckpoint(store, category));
}
