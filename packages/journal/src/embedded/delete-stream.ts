/**
 * Clears away the records of deleted streams.
 *
 * The commit that deletes a stream only frees its name and notes what is left of it. Its records go
 * afterwards, some at a time, so that a stream of millions holds nobody up; readers pass over them
 * meanwhile. Each step is a commit; after a crash the next opening goes on.
 */
import { type Operation, prefixBounds, type Reader } from '@ds/storage';
import { ByteReader } from '@ds/storage/engine';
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

/** Blocks of a deleted stream that go in one step: about a thousand records. */
const BLOCKS_PER_STEP = 64;
const TOMBSTONES_PER_STEP = 64;

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** What is noted of a deleted stream: its name, and its newest places. */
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

/** A deleted stream whose records are being cleared away. */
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

/** The next step, as operations; none when there is nothing to clear away. */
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

/** A step that lets deletions be forgotten. */
export interface TombstoneExpiry {
  readonly operations: readonly Operation[];
  /** The highest position of the removed records. */
  readonly forgotten: number;
  /** Where the next step goes on; 0 when all have been looked at. */
  readonly next: number;
}

/**
 * Removes what told of deletions long ago, or a journal whose streams come and go would grow for
 * ever. Whoever reads on from before then gets `JOURNAL_REMOVED`.
 *
 * A follower that is gone for good may hold back many of a category. They stand in nobody's way:
 * each step looks at a few, from where the one before has ended.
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
    const least = readUpTo.get(category) ?? leastCheckpoint(store, category);
    readUpTo.set(category, least);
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
 * Up to where a reader may have missed deletions in a category that has no list: it is new, or all
 * of it was removed. Its followers have read what was removed.
 */
export function forgottenIn(
  store: Pick<Reader, 'range'>,
  category: string,
  { forgotten }: Pick<Gaps, 'forgotten'>,
): number {
  return forgotten === 0 ? 0 : Math.min(forgotten, leastCheckpoint(store, category));
}
