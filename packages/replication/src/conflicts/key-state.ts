/**
 * The replicated state of one key: a dotted version vector set with explicit exceptions.
 *
 * Every write is identified by a dot, which is its writer's id and its hybrid timestamp. `vector`
 * holds the latest known dot of each writer, and `siblings` lists the writes that are still
 * current. Any other write whose dot is at or below the vector counts as overwritten. A writer that
 * had forgotten one of its own earlier writes would thus overwrite it by accident, so a node takes
 * a new writer id whenever it may have forgotten one.
 *
 * Source: P. Almeida et al., "Scalable and Accurate Causality Tracking for Eventually Consistent
 * Stores", DAIS 2014.
 */
import { ByteReader, ByteWriter, pooledCopy } from '@ds/internal';
import { KvError } from '@ds/kv';

export interface Dot {
  readonly writer: number;
  readonly stamp: number;
}

export interface Sibling extends Dot {
  /** Undefined if the write is known not to be superseded, but its value has not arrived. */
  readonly value: Uint8Array | undefined;
}

export interface KeyState {
  /** Sorted by writer. */
  readonly vector: readonly Dot[];
  /** Sorted by {@link compareDots}. */
  readonly siblings: readonly Sibling[];
}

export const EMPTY: KeyState = { vector: [], siblings: [] };

/** Orders dots by hybrid time, then by writer. */
export function compareDots(a: Dot, b: Dot): number {
  return a.stamp - b.stamp || a.writer - b.writer;
}

/** The values of a state, oldest first. */
export function valuesOf(state: KeyState): Uint8Array[] {
  const values: Uint8Array[] = [];
  for (const { value } of state.siblings) if (value !== undefined) values.push(value);
  return values;
}

export function isTombstone(state: KeyState): boolean {
  return state.siblings.every(({ value }) => value === undefined);
}

export function latestStamp(state: KeyState): number {
  let latest = 0;
  for (const { stamp } of state.vector) if (stamp > latest) latest = stamp;
  return latest;
}

/**
 * The causal context of `state`: a state without values which, when joined with another, removes
 * the values that `state` has. With `only`, it removes just that one of them.
 */
export function contextOf(state: KeyState, only?: Dot): KeyState {
  const siblings = state.siblings
    .filter((each) => (only ? compareDots(each, only) !== 0 : each.value === undefined))
    .map(({ writer, stamp }) => ({ writer, stamp, value: undefined }));
  return { vector: state.vector, siblings };
}

const scratch = /* @__PURE__ */ new ByteWriter(1024);

/** Equal states have equal encodings. */
export function encodeState({ vector, siblings }: KeyState): Uint8Array {
  scratch.clear();
  scratch.integer(vector.length);
  for (const { writer, stamp } of vector) {
    scratch.integer(writer);
    scratch.integer(stamp);
  }
  scratch.integer(siblings.length);
  for (const { writer, stamp, value } of siblings) {
    const index = vector.findIndex((dot) => dot.writer === writer);
    scratch.integer(index);
    scratch.integer(vector[index]!.stamp - stamp);
    scratch.integer(value === undefined ? 0 : value.length + 1);
    if (value !== undefined) scratch.bytes(value);
  }
  return pooledCopy(scratch.view());
}

class StateReader extends ByteReader {
  /** The length of a list, whose items each take at least one byte. */
  count(): number {
    const count = this.integer();
    if (count > this.remaining) throw this.error('unexpected end of data');
    return count;
  }

  skipInteger(): void {
    while (this.byte() >= 0x80);
  }

  override error(problem: string): Error {
    return new KvError('KV_CORRUPT', `the state of a key is malformed: ${problem}`);
  }
}

/** The length of an encoded state's vector, and whether it has a value, without decoding it. */
export function summarizeState(bytes: Uint8Array): { writers: number; hasValue: boolean } {
  const reader = new StateReader(bytes);
  const writers = reader.count();
  for (let left = 2 * writers; left > 0; left -= 1) reader.skipInteger();
  let hasValue = false;
  for (let left = reader.count(); left > 0 && !hasValue; left -= 1) {
    reader.skipInteger();
    reader.skipInteger();
    hasValue = reader.integer() > 0;
  }
  return { writers, hasValue };
}

/**
 * Safe on untrusted input. The values are views of `bytes`.
 * @throws {KvError} `KV_CORRUPT`
 */
export function decodeState(bytes: Uint8Array): KeyState {
  const reader = new StateReader(bytes);
  // Sized in advance: most lists have one item, and the first `push` allocates room for 17.
  const vector = new Array<Dot>(reader.count());
  for (let at = 0; at < vector.length; at += 1) {
    const dot = { writer: reader.integer(), stamp: reader.integer() };
    if (at > 0 && dot.writer <= vector[at - 1]!.writer) throw reader.error('unsorted writers');
    vector[at] = dot;
  }
  const siblings = new Array<Sibling>(reader.count());
  for (let at = 0; at < siblings.length; at += 1) {
    const latest = vector[reader.integer()];
    const age = reader.integer();
    if (latest === undefined || age > latest.stamp) throw reader.error('a dot is out of range');
    const size = reader.integer();
    const value = size === 0 ? undefined : reader.bytes(size - 1);
    const sibling = { writer: latest.writer, stamp: latest.stamp - age, value };
    const previous = at > 0 && siblings[at - 1];
    if (previous && compareDots(previous, sibling) >= 0) throw reader.error('unsorted siblings');
    siblings[at] = sibling;
  }
  reader.finish();
  return { vector, siblings };
}
