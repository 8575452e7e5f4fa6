/**
 * What a group of entries has changed so far: later entries of the group see it, and the store gets
 * it in one batch.
 *
 * A command counts whole or not at all: what it changed before its function threw is taken back.
 * Whatever a command does wrong throws here, by rules that are the same on every member, and never
 * in the store. So what the store throws is the store's own failure, and that ends the member.
 *
 * Cost: one map entry per key touched. The first range sorts the keys changed so far; from then on
 * a range costs what it yields, however much the group has changed.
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

/** The same on every member. */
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
/** Never added to: of a group that changes nothing, a map of its own would be most of the cost. */
const UNCHANGED = new Map<string, Change>();
const UNTOUCHED: Before[] = [];

export class WriteSet implements Transaction, SessionRecords {
  /** What the store threw, if it did: then no result that was computed counts. */
  failure: { readonly cause: unknown } | undefined;
  readonly #store: KeyValueStore;
  readonly #limits: RecordLimits;
  #changed: Map<string, Change> = UNCHANGED;
  /** The keys of `#changed`; from the first range on, since most groups have none. */
  #order: KeyOrder | undefined;
  /** How the keys were before the command that is at work. */
  #before: Before[] = UNTOUCHED;
  #open = true;

  constructor(store: KeyValueStore, limits: RecordLimits) {
    this.#store = store;
    this.#limits = limits;
  }

  /** Another command begins. */
  begin(): void {
    this.#before = UNTOUCHED;
  }

  /** Takes back what was changed since the last `begin`. */
  takeBack(): void {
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
    this.give(key, ownCopy(argument('put: the value', value, bytes)));
  }

  /** As `put`, for a value that nobody else has: it is not copied. */
  give(key: Uint8Array, value: Uint8Array): void {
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

  /** What the store has and what has changed, in one order. */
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
      // A changed one comes in its own turn.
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

  /** The user's function has returned: what it kept is of no use any more. */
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
 * What goes in and out of the user's function is copied. Members group entries differently, and
 * bytes that are changed afterwards would show only in the rest of the same group: members would
 * differ.
 */
export function ownCopy(bytes: Uint8Array): Uint8Array {
  return bytes.length === 0 ? NOTHING : copyPlain(bytes);
}

/** One character per byte: a map's key with the same equality. */
export function textOf(key: Uint8Array): string {
  let text = '';
  for (let at = 0; at < key.length; at += 4096) {
    const part = key.length <= 4096 ? key : key.subarray(at, at + 4096);
    // A spread would go through an iterator, for five times the cost.
    text += String.fromCharCode.apply(null, part as unknown as number[]);
  }
  return text;
}

/** The user's bounds in the space of the user's keys. */
export function userBounds({ gt, gte, lt, lte, prefix, ...rest }: Bounds): Bounds {
  const bound = (key: Uint8Array): Uint8Array => storeKey(SPACE.user, key);
  const start = gt ? { gt: bound(gt) } : { gte: bound(gte ?? NOTHING) };
  // Without an upper bound: everything before the next space.
  const end = lte ? { lte: bound(lte) } : { lt: lt ? bound(lt) : Uint8Array.of(SPACE.user + 1) };
  if (prefix === undefined) return { ...rest, ...start, ...end };
  // A store written for release 78e7923 would ignore `prefix`.
  const { lower, upper } = halfOpen({ ...start, ...end, prefix: bound(prefix) });
  return { ...rest, gte: lower, lt: upper };
}

function ended(): TypeError {
  return new TypeError('a transaction ends when apply returns');
}
