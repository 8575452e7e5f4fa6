/**
 * Buffers the changes of a batch of entries. Later entries in the batch read them, and the store
 * receives them as one atomic write.
 *
 * Each command is atomic: its changes are rolled back if it throws. Invalid operations throw here,
 * by limits that are equal on all members, and never reach the store. An error from the store is
 * therefore a local failure and stops the node.
 *
 * Cost: one map entry per key written. The first range read sorts the changed keys; later ones cost
 * only the entries they yield, regardless of the batch size.
 */
import { argument, bytes } from '@ds/internal';
import {
  type Bounds,
  checkBounds,
  compareBytes,
  type Entry,
  halfOpen,
  type KeyValueStore,
  type Operation,
  type Transaction,
} from '@ds/storage';
import { copyPlain } from '@ds/transport';
import { KeyOrder } from './key-order.ts';
import type { Answer, Session, SessionRecords } from './sessions.ts';
import { SPACE, storeKey, u64Key, u64Pair } from './store-keys.ts';

/** Must be equal on all members. */
export interface RecordLimits {
  readonly maxKeyBytes: number;
  readonly maxValueBytes: number;
}

interface Change {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

type Before = readonly [key: string, change: Change | undefined];

const NOTHING = new Uint8Array(0);
/** Shared and never mutated. Allocating a map would dominate the cost of a batch without writes. */
const UNCHANGED = new Map<string, Change>();
const UNTOUCHED: Before[] = [];

export class WriteSet implements Transaction, SessionRecords {
  /** The store's error, if it threw. All results of the batch are then invalid. */
  failure: { readonly cause: unknown } | undefined;
  readonly #store: KeyValueStore;
  readonly #limits: RecordLimits;
  #changed: Map<string, Change> = UNCHANGED;
  /** Sorted keys of `#changed`. Built on the first range read, since most batches have none. */
  #order: KeyOrder | undefined;
  /** Undo log of the current command. */
  #before: Before[] = UNTOUCHED;
  #open = true;

  constructor(store: KeyValueStore, limits: RecordLimits) {
    this.#store = store;
    this.#limits = limits;
  }

  /** Starts a new command with an empty undo log. */
  begin(): void {
    this.#before = UNTOUCHED;
  }

  /** Rolls back the changes since the last `begin`. */
  rollBack(): void {
    for (const [key, change] of this.#before.reverse()) {
      if (change === undefined) {
        this.#order?.remove(this.#changed.get(key)!.key);
        this.#changed.delete(key);
      } else this.#changed.set(key, change);
    }
    this.#before = UNTOUCHED;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const full = this.#userKey(key);
    const changed = this.#changeOf(full);
    if (changed !== undefined) return changed.value && ownCopy(changed.value);
    try {
      return this.#store.get(full);
    } catch (cause) {
      this.failure ??= { cause };
      throw cause;
    }
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.putOwned(key, ownCopy(argument('put: the value', value, bytes)));
  }

  /** Like `put`, but takes ownership of `value` instead of copying it. */
  putOwned(key: Uint8Array, value: Uint8Array): void {
    const full = this.#userKey(key);
    const { maxValueBytes } = this.#limits;
    if (value.length > maxValueBytes) {
      throw new RangeError(
        `a value of ${value.length} bytes exceeds the limit of ${maxValueBytes}`,
      );
    }
    this.set(full, value);
  }

  delete(key: Uint8Array): void {
    this.set(this.#userKey(key), undefined);
  }

  *range(bounds: Bounds = {}): Iterable<Entry> {
    if (!this.#open) throw ended();
    checkBounds(bounds);
    const { limit = Number.POSITIVE_INFINITY, ...unlimited } = bounds;
    let left = limit;
    for (const { key, value } of this.#merged(userBounds(unlimited))) {
      if (left <= 0) return;
      left -= 1;
      yield { key: key.subarray(1), value };
    }
  }

  /** Merges the stored entries with the buffered changes, in key order. */
  *#merged(bounds: Bounds): Iterable<Entry> {
    const order = bounds.reverse ? -1 : 1;
    const changed = this.#changedWithin(bounds);
    let at = 0;
    for (const entry of this.#stored(bounds)) {
      for (; at < changed.length; at += 1) {
        const { key, value } = changed[at]!;
        if (order * compareBytes(key, entry.key) >= 0) break;
        if (value !== undefined) yield { key: ownCopy(key), value: ownCopy(value) };
      }
      // A changed key is yielded from `changed` instead.
      if (this.#changeOf(entry.key) === undefined) yield entry;
    }
    for (const { key, value } of changed.slice(at)) {
      if (value !== undefined) yield { key: ownCopy(key), value: ownCopy(value) };
    }
  }

  #changedWithin(bounds: Bounds): Change[] {
    if (this.#changed.size === 0) return [];
    this.#order ??= new KeyOrder([...this.#changed.values()].map(({ key }) => key));
    return this.#order.within(bounds).map((key) => this.#changed.get(textOf(key))!);
  }

  *#stored(bounds: Bounds): Iterable<Entry> {
    try {
      yield* this.#store.range(bounds);
    } catch (cause) {
      this.failure ??= { cause };
      throw cause;
    }
  }

  putSession(id: number, { lastUsed, acknowledged }: Session): void {
    this.set(u64Key(SPACE.session, id), u64Pair(lastUsed, acknowledged));
  }

  deleteSession(id: number): void {
    this.set(u64Key(SPACE.session, id), undefined);
  }

  putAnswer(id: number, sequence: number, answer: Answer): void {
    this.set(answerKey(id, sequence, answer), answer === 'refused' ? NOTHING : answer);
  }

  deleteAnswer(id: number, sequence: number, answer: Answer): void {
    this.set(answerKey(id, sequence, answer), undefined);
  }

  set(key: Uint8Array, value: Uint8Array | undefined): void {
    if (this.#changed === UNCHANGED) this.#changed = new Map();
    const text = textOf(key);
    if (this.#before === UNTOUCHED) this.#before = [];
    const former = this.#changed.get(text);
    if (former === undefined) this.#order?.add(key);
    this.#before.push([text, former]);
    this.#changed.set(text, { key, value });
  }

  /** Ends the batch, so that a transaction retained by the user's function throws when used. */
  close(): void {
    this.#open = false;
  }

  operations(): Operation[] {
    const operations: Operation[] = [];
    for (const { key, value } of this.#changed.values()) {
      operations.push(value === undefined ? { type: 'delete', key } : { type: 'put', key, value });
    }
    return operations;
  }

  #changeOf(key: Uint8Array): Change | undefined {
    return this.#changed.size === 0 ? undefined : this.#changed.get(textOf(key));
  }

  #userKey(key: Uint8Array): Uint8Array {
    if (!this.#open) throw ended();
    const { maxKeyBytes } = this.#limits;
    if (argument('a transaction: the key', key, bytes).length > maxKeyBytes) {
      throw new RangeError(`a key of ${key.length} bytes exceeds the limit of ${maxKeyBytes}`);
    }
    return storeKey(SPACE.user, key);
  }
}

function answerKey(id: number, sequence: number, answer: Answer): Uint8Array {
  return u64Key(answer === 'refused' ? SPACE.refusal : SPACE.answer, id, sequence);
}

/**
 * Copies bytes that pass into or out of the user's function. Members batch entries differently, so
 * a later mutation of a shared buffer would be visible on only some of them, and they would
 * diverge.
 */
export function ownCopy(bytes: Uint8Array): Uint8Array {
  return bytes.length === 0 ? NOTHING : copyPlain(bytes);
}

/** Encodes bytes as a string, one character per byte, for use as a map key. */
export function textOf(key: Uint8Array): string {
  let text = '';
  for (let at = 0; at < key.length; at += 4096) {
    const part = key.length <= 4096 ? key : key.subarray(at, at + 4096);
    // A spread would use an iterator and be five times slower.
    text += String.fromCharCode.apply(null, part as unknown as number[]);
  }
  return text;
}

/** Translates the user's range bounds into bounds on prefixed store keys. */
export function userBounds({ gt, gte, lt, lte, prefix, ...rest }: Bounds): Bounds {
  const bound = (key: Uint8Array): Uint8Array => storeKey(SPACE.user, key);
  const start = gt ? { gt: bound(gt) } : { gte: bound(gte ?? NOTHING) };
  // Without an upper bound, stop before the next record type.
  const end = lte ? { lte: bound(lte) } : { lt: lt ? bound(lt) : Uint8Array.of(SPACE.user + 1) };
  if (prefix === undefined) return { ...rest, ...start, ...end };
  // A store written for release 78e7923 would ignore `prefix`.
  const { lower, upper } = halfOpen({ ...start, ...end, prefix: bound(prefix) });
  return { ...rest, gte: lower, lt: upper };
}

function ended(): TypeError {
  return new TypeError('a transaction must not be used after apply has returned');
}
