/**
 * Finds the records of a stream, or of a category, among all records.
 *
 * Records lie in the store by position, which writes half the bytes that keys by stream would. What
 * finds them again is a list of their places (see batch.ts): the newest ones, up to 16, in an entry
 * by the name, the others in blocks of 16. So an append rewrites one small entry, and reading from
 * any place takes one look-up, then one for each batch.
 *
 * A list is asked by numbers: in a stream these are versions, in a category positions. Both grow
 * along the list.
 */
import type { Reader } from '@ds/storage';
import { ByteReader, ByteWriter } from '@ds/storage/engine';
import { positionOf } from './batch.ts';
import { lastNumber, nameKey, numberKey, SPACE, type Space } from './keys.ts';

/** More make appends write more, fewer make lists longer. */
const BLOCK_LENGTH = 16;

/** Which keys the lists of streams have, and which those of categories. */
export interface ListKind {
  readonly head: Space;
  readonly block: Space;
}

export const STREAM: ListKind = { head: SPACE.stream, block: SPACE.streamBlock };
export const CATEGORY: ListKind = { head: SPACE.category, block: SPACE.categoryBlock };

/**
 * What a reader may have missed. Whoever begins at the very first record misses nothing by a
 * deletion that is no longer told of: the records that it was about are gone as well.
 */
export interface Gaps {
  /** The highest number that retention has removed. */
  removed: number;
  /** The highest position of a record that told of a deletion, and was removed. */
  forgotten: number;
}

export interface PositionList extends Gaps {
  /** The position of its first record: tells it from former lists of the same name. */
  readonly id: number;
  /** How many records were ever added: the version of a stream. */
  length: number;
  /** What the records of a stream take that are kept; 0 in a category. */
  bytes: number;
  /** The newest places; in a stream at least one. */
  newest: number[];
}

/** Which part of a list. */
export interface Part {
  /** Only numbers above this one. */
  readonly after: number;
  /** Only numbers below this one. */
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

/** The position of its last record. */
export function lastPosition({ newest }: PositionList): number {
  return positionOf(newest[newest.length - 1]!);
}

/** Adds a new record. What no longer fits goes to `put`, as a block. */
export function addToList(
  kind: ListKind,
  list: PositionList,
  address: number,
  put: (key: Uint8Array, value: Uint8Array) => void,
): void {
  if (list.newest.length === BLOCK_LENGTH) {
    put(numberKey(kind.block, list.id, firstNewest(kind, list)), encodeBlock(list.newest));
    list.newest = [];
  }
  list.newest.push(address);
  list.length += 1;
}

/** The number with which the block begins that has the record after `removed` of a stream. */
export function firstOfBlock(removed: number): number {
  return removed - (removed % BLOCK_LENGTH) + 1;
}

/** The places in a part of a list, in order, read from `store` as they are asked for. */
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
  // The first number wanted may lie within a block that begins before it.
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

/** Of places whose first has the number `first`, those that are wanted. */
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

/** The number of the first of the newest records. */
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

/** Each as its distance from the one before, which takes two bytes or three. */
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
