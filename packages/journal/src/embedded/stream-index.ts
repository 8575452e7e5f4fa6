/**
 * Secondary index from a stream or category to its records.
 *
 * Records are keyed by position, which writes half as many bytes as keying by stream. The index is
 * a list of record addresses (see batch.ts). The newest, up to 16, are in a head entry keyed by
 * name, and older ones are in blocks of 16. An append rewrites one small entry. A read from any
 * point takes one lookup, plus one per batch.
 *
 * A list is searched by number: versions for a stream, positions for a category. Both increase
 * along the list.
 */
import type { Reader, Transaction } from '@ds/storage';
import { ByteReader, ByteWriter } from '@ds/storage/internal';
import { positionOf } from './batch.ts';
import { lastNumber, nameKey, numberKey, SPACE, type Space } from './keys.ts';

/** Larger blocks increase the bytes written per append; smaller ones increase the key count. */
const BLOCK_LENGTH = 16;

/** The key spaces of an index list, which differ for streams and categories. */
export interface ListKind {
  readonly head: Space;
  readonly block: Space;
}

export const STREAM: ListKind = { head: SPACE.stream, block: SPACE.streamBlock };
export const CATEGORY: ListKind = { head: SPACE.category, block: SPACE.categoryBlock };

/**
 * The highest positions that retention and tombstone expiry have removed. A reader whose cursor is
 * below them knows that it has missed records. A reader that starts at the beginning may ignore
 * expired tombstones, because it will not see the deleted streams' records either.
 */
export interface Gaps {
  /** The highest version or position that retention has removed. */
  removed: number;
  /** The highest position of an expired tombstone. */
  forgotten: number;
}

export interface PositionList extends Gaps {
  /**
   * Identifies the list: the position of the first record that was added to it. A stream that is
   * deleted and created again under the same name therefore gets a different id.
   */
  readonly id: number;
  /** The number of records ever added, which for a stream is its version. */
  length: number;
  /** The size of a stream's retained records; 0 for a category. */
  bytes: number;
  /** The newest addresses. A stream has at least one. */
  newest: number[];
}

/** A range of a list. */
export interface Part {
  /** Exclusive lower bound. */
  readonly after: number;
  /** Exclusive upper bound. */
  readonly before: number;
  readonly reverse: boolean;
}

const writer = new ByteWriter();

export function readList(store: Reader, kind: ListKind, name: string): PositionList | undefined {
  const value = store.get(nameKey(kind.head, name));
  return value && decodeList(kind, value);
}

export function decodeList(kind: ListKind, value: Uint8Array): PositionList {
  const reader = new ByteReader(value, 'a list of the journal');
  const id = reader.varint();
  const length = reader.varint();
  const removed = reader.varint();
  const fourth = reader.varint();
  const [bytes, forgotten] = kind === STREAM ? [fourth, 0] : [0, fourth];
  return { id, length, removed, bytes, forgotten, newest: readAddresses(reader) };
}

export function encodeList(kind: ListKind, list: PositionList): Uint8Array {
  const { id, length, removed, bytes, forgotten, newest } = list;
  writer.clear();
  writer.varint(id);
  writer.varint(length);
  writer.varint(removed);
  writer.varint(kind === STREAM ? bytes : forgotten);
  writeAddresses(newest);
  return writer.copy();
}

/** The position of the list's last record. */
export function lastPosition({ newest }: PositionList): number {
  return positionOf(newest[newest.length - 1]!);
}

/** Appends an address. A full head entry is first written to `keys` as a block. */
export function addToList(
  kind: ListKind,
  list: PositionList,
  address: number,
  keys: Pick<Transaction, 'put'>,
): void {
  if (list.newest.length === BLOCK_LENGTH) {
    keys.put(numberKey(kind.block, list.id, firstNewest(kind, list)), encodeBlock(list.newest));
    list.newest = [];
  }
  list.newest.push(address);
  list.length += 1;
}

/** The first version of the stream block that contains version `removed + 1`. */
export function firstOfBlock(removed: number): number {
  return removed - (removed % BLOCK_LENGTH) + 1;
}

/** Yields the addresses in a range, in order, reading blocks lazily. */
export function* addressesIn(
  store: Reader,
  kind: ListKind,
  list: PositionList,
  part: Part,
): Iterable<number> {
  const first = firstNewest(kind, list);
  const blocks = blocksIn(store, kind, list, { ...part, before: Math.min(part.before, first) });
  if (!part.reverse) yield* blocks;
  if (part.before > first) yield* within(kind, first, list.newest, part);
  if (part.reverse) yield* blocks;
}

function* blocksIn(
  store: Reader,
  kind: ListKind,
  { id }: PositionList,
  part: Part,
): Iterable<number> {
  const { after, before, reverse } = part;
  if (after + 1 >= before) return;
  // The range may start in the middle of a block.
  const gte = numberKey(kind.block, id, 0);
  const lte = numberKey(kind.block, id, after + 1);
  let start = gte;
  for (const { key } of store.range({ gte, lte, reverse: true, limit: 1 })) start = key;
  for (const { key, value } of store.range({
    gte: start,
    lt: numberKey(kind.block, id, before),
    reverse,
  })) {
    yield* within(kind, lastNumber(key), decodeBlock(value), part);
  }
}

/** Filters a block, whose first number is `first`, to the range. */
function* within(
  kind: ListKind,
  first: number,
  addresses: readonly number[],
  { after, before, reverse }: Part,
): Iterable<number> {
  for (let step = 0; step < addresses.length; step += 1) {
    const at = reverse ? addresses.length - 1 - step : step;
    const address = addresses[at]!;
    const number = kind === STREAM ? first + at : positionOf(address);
    if (number > after && number < before) yield address;
  }
}

/** The number of the first record in the head entry. */
function firstNewest(kind: ListKind, { length, newest }: PositionList): number {
  if (kind === STREAM) return length - newest.length + 1;
  return newest.length === 0 ? Number.MAX_SAFE_INTEGER : positionOf(newest[0]!);
}

export function encodeBlock(addresses: readonly number[]): Uint8Array {
  writer.clear();
  writeAddresses(addresses);
  return writer.copy();
}

export function decodeBlock(value: Uint8Array): number[] {
  return readAddresses(new ByteReader(value, 'a list of the journal'));
}

/** Delta-encodes addresses, which takes two or three bytes each. */
function writeAddresses(addresses: readonly number[]): void {
  let last = 0;
  for (const address of addresses) {
    writer.varint(address - last);
    last = address;
  }
}

function readAddresses(reader: ByteReader): number[] {
  const addresses: number[] = [];
  let last = 0;
  while (!reader.done) {
    last += reader.varint();
    addresses.push(last);
  }
  return addresses;
}
