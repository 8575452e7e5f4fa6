/**
 * What all indexes share: a header with the definition, and the write path.
 *
 * Invariant: an update changes nothing outside the store. It is a function of a transaction,
 * so it commits or rolls back with whatever else that transaction holds, and opening reads one key.
 */
import {
  argument,
  byteStore,
  checkOptions,
  flag,
  object,
  type RequiredValidator,
  required,
  runDetached,
  sharedByCopies,
  show,
  unknownKey,
  withByteStore,
  word,
} from '@ds/internal';
import type { KeyValueStore, Transaction, WithTypedView } from '@ds/storage';
import { asRemoval, borrow, type CommitOptions, commitWrites, inTurn, STORE } from './commit.ts';
import { decodeJson, encodeJson, Keys, SPACE } from './encoding.ts';
import { IndexError, invalidValue } from './errors.ts';

/** The newest format of any kind of index. */
const NEWEST_FORMAT = 3;
const ID = word(512);
const TRANSACTION = object<Transaction>('a Transaction', 'get', 'put', 'delete', 'range');
const PUT_FIELDS = { type: true, id: true, value: true } as const;
const DELETE_FIELDS = { type: true, id: true } as const;

/** The options that every kind of index takes. */
export interface IndexOptions {
  /** Holds the index, under keys that start with the bytes `00 69`. It may hold other data too. */
  readonly store: KeyValueStore;
  /** 1 to 64 bytes, unique in the store. */
  readonly name: string;
}

export const INDEX_FIELDS: Record<keyof IndexOptions, RequiredValidator> = {
  store: required(STORE),
  name: required(word(64)),
};

/** The addition, replacement or removal of one entry. */
export type IndexChange<Value, Id = string> =
  | {
      readonly type: 'put';
      /** Identifies the entry. A string id has 1 to 512 bytes, without NUL. */
      readonly id: Id;
      /** The document, point, sample, element or row to index. */
      readonly value: Value;
    }
  | {
      readonly type: 'delete';
      /** Identifies the entry. A string id has 1 to 512 bytes, without NUL. */
      readonly id: Id;
    };

/** The writing half of every index. It holds no resources, and ends with its store. */
export interface Index<Value, Id = string> {
  /** The store that holds the index. */
  readonly store: KeyValueStore;
  /** Distinguishes the indexes of one store. */
  readonly name: string;
  /** Adds or replaces an entry. */
  put(id: Id, value: Value, options?: CommitOptions): Promise<void>;
  /** Removes an entry, if it exists. */
  delete(id: Id, options?: CommitOptions): Promise<void>;
  /** Applies the changes atomically. The last change of an id wins. */
  write(changes: Iterable<IndexChange<Value, Id>>, options?: CommitOptions): Promise<void>;
  /** Like `write`, within a transaction on the index's store. Invalid changes leave it untouched. */
  update(tx: Transaction, changes: Iterable<IndexChange<Value, Id>>): void;
}

/** A validated change that shares nothing with its input. An undefined value is a delete. */
export interface Prepared<Id = unknown, Entry = unknown> {
  readonly id: Id;
  readonly entry: Entry | undefined;
}

/** Shared by all handles of one index in this process. */
interface Lifetime {
  isDropped: boolean;
  isFollowing: boolean;
}

const lifetimes = /* @__PURE__ */ sharedByCopies(
  'index/lifetimes',
  () => new WeakMap<KeyValueStore, Map<string, Lifetime>>(),
);

function lifetimeOf({ store, name }: IndexOptions): Lifetime {
  const byName = lifetimes.getOrInsert(store, new Map());
  return byName.getOrInsert(name, { isDropped: false, isFollowing: false });
}

export abstract class StoredIndex<Value, Id, Entry> implements Index<Value, Id> {
  readonly store: KeyValueStore;
  readonly name: string;
  readonly keys: Keys;
  #lifetime: Lifetime | undefined;

  constructor({ store, name }: WithTypedView<IndexOptions>) {
    this.store = byteStore(store);
    this.name = name;
    this.keys = new Keys(name);
  }

  /** Validates an id, and returns a copy. */
  protected abstract prepareId(id: unknown): Id;
  /** Validates a value, and converts it to the form that `apply` takes. */
  protected abstract prepareValue(value: unknown, id: Id): Entry;
  /** Must not modify a buffer that it has passed to `tx` or received from it. */
  abstract apply(tx: Transaction, changes: readonly Prepared<Id, Entry>[]): void;

  /** Creates the index, or checks that the stored one has this kind and definition. */
  open(kind: string, definition: object): Promise<this> {
    return this.openFormat(kind, 1, () => definition);
  }

  /**
   * Like `open`, for a kind with several formats. A new index gets the `newest` one.
   * @param define returns the definition in the format of the stored index
   */
  protected async openFormat(
    kind: string,
    newest: number,
    define: (format: number) => object,
  ): Promise<this> {
    const { store, name } = this;
    const key = this.keys.of(SPACE.header);
    await inTurn(store, async () => {
      const bytes = store.get(key);
      const stored = bytes && decodeJson<Header>(bytes);
      const format = stored && isFormatUpTo(stored.format, newest) ? stored.format : newest;
      const wanted = { format, kind, definition: define(format) };
      if (stored === undefined)
        await store.write([{ type: 'put', key, value: encodeJson(wanted) }]);
      else checkHeader(name, stored, wanted);
      this.#lifetime = lifetimeOf(this);
    });
    return this;
  }

  put(id: Id, value: Value, options?: CommitOptions): Promise<void> {
    return this.write([{ type: 'put', id, value }], options);
  }

  delete(id: Id, options?: CommitOptions): Promise<void> {
    return this.write([{ type: 'delete', id }], options);
  }

  async write(changes: Iterable<IndexChange<Value, Id>>, options?: CommitOptions): Promise<void> {
    const { durable = true } = checkOptions('write', options, { durable: flag });
    const prepared = this.prepare(changes);
    const change = (tx: Transaction): void => {
      this.checkNotDropped();
      this.#applyChanges(tx, prepared);
    };
    await commitWrites(this.store, durable, change, borrow);
  }

  update(tx: Transaction, changes: Iterable<IndexChange<Value, Id>>): void {
    argument('update: the transaction', tx, TRANSACTION);
    this.checkNotDropped();
    const prepared = this.prepare(changes);
    if (tx.get(this.keys.of(SPACE.header)) === undefined) {
      throw new TypeError(`update: the transaction is not on the store of index '${this.name}'`);
    }
    this.#applyChanges(tx, prepared);
  }

  #applyChanges(tx: Transaction, changes: readonly Prepared<Id, Entry>[]): void {
    const isRemoval = changes.every(({ entry }) => entry === undefined);
    if (isRemoval) asRemoval(tx, () => this.apply(tx, changes));
    else this.apply(tx, changes);
  }

  prepare(changes: Iterable<IndexChange<Value, Id>>): Prepared<Id, Entry>[] {
    if (typeof changes !== 'object' || typeof changes?.[Symbol.iterator] !== 'function') {
      throw new TypeError(`the changes must be an array or an iterable, got ${show(changes)}`);
    }
    return Array.from(changes, (change) => {
      const type = change?.type;
      if (type !== 'put' && type !== 'delete') {
        throw new TypeError(`a change must have the type 'put' or 'delete', got ${show(type)}`);
      }
      const unknown = unknownKey(change, type === 'put' ? PUT_FIELDS : DELETE_FIELDS);
      if (unknown !== undefined) throw new TypeError(`a ${type} has no field '${unknown}'`);
      const id = this.prepareId(change.id);
      return { id, entry: type === 'put' ? this.prepareValue(change.value, id) : undefined };
    });
  }

  checkNotDropped(): void {
    if (!this.#lifetime?.isDropped) return;
    throw new IndexError('INDEX_DROPPED', `index '${this.name}' was dropped; open it again`);
  }

  /** Runs `follow` as the index's only follower. */
  async asFollower(follow: () => Promise<void>): Promise<void> {
    this.checkNotDropped();
    const lifetime = this.#lifetime!;
    if (lifetime.isFollowing) throw busy(this.name);
    lifetime.isFollowing = true;
    try {
      await runDetached(follow);
    } finally {
      lifetime.isFollowing = false;
    }
  }
}

interface Header {
  readonly format: number;
  readonly kind: string;
  readonly definition: object;
}

function isFormatUpTo(format: number, newest: number): boolean {
  return Number.isInteger(format) && format >= 1 && format <= newest;
}

function checkHeader(name: string, stored: Header, wanted: Header): void {
  const newest = stored.kind === wanted.kind ? wanted.format : NEWEST_FORMAT;
  if (!isFormatUpTo(stored.format, newest)) {
    const message = `index '${name}' has format ${show(stored.format)}, and this release reads up to ${newest}; upgrade @ds/index`;
    throw new IndexError('INDEX_FORMAT', message);
  }
  if (stored.kind === wanted.kind && isSameJson(stored.definition, wanted.definition)) return;
  const message = `index '${name}' was created as ${differenceOf(stored, wanted)}, and is opened as ${differenceOf(wanted, stored)}; use another name, or call dropIndex and rebuild it`;
  throw new IndexError('INDEX_MISMATCH', message);
}

function isSameJson(one: unknown, other: unknown): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

/** The kind of an index, and the options that `other` does not share. */
function differenceOf({ kind, definition }: Header, other: Header): string {
  const others = new Map(Object.entries(other.definition ?? {}));
  const entries = Object.entries(definition ?? {});
  const differing = entries.filter(([option, value]) => !isSameJson(value, others.get(option)));
  return `${kind} ${JSON.stringify(Object.fromEntries(differing))}`;
}

function busy(name: string): IndexError {
  return new IndexError('INDEX_BUSY', `index '${name}' has a running follower; stop it first`);
}

/** Durably deletes an index of any kind, with its checkpoints. Does nothing if there is none. */
export async function dropIndex(options: WithTypedView<IndexOptions>): Promise<void> {
  const { store, name } = withByteStore(checkOptions('dropIndex', options, INDEX_FIELDS));
  await inTurn(store, async () => {
    const lifetime = lifetimeOf({ store, name });
    if (lifetime.isFollowing) throw busy(name);
    await store.write([{ type: 'deleteRange', prefix: new Keys(name).prefix }]);
    lifetime.isDropped = true;
    lifetimes.get(store)!.delete(name);
  });
  await store.sync();
}

/** Validates a string that becomes part of a key. */
export function checkId(id: unknown, what = 'an id'): string {
  if (ID.accepts(id)) return id as string;
  throw invalidValue(`${what} must be ${ID.words}, got ${show(id)}`);
}

/** Validates a document or a row. */
export function checkRecord(value: unknown, what: string): Readonly<Record<string, unknown>> {
  if (Object.prototype.toString.call(value) === '[object Object]') return value as never;
  throw invalidValue(`${what} must be an object, got ${show(value)}`);
}

/** A field of a record. Names such as `constructor` do not resolve to `Object.prototype`. */
export function fieldOf(record: Readonly<Record<string, unknown>>, name: string): unknown {
  return name in Object.prototype && !Object.hasOwn(record, name) ? undefined : record[name];
}

/** The last change of each id. */
export function lastChanges<Entry>(
  changes: readonly Prepared<string, Entry>[],
): Map<string, Entry | undefined> {
  const last = new Map<string, Entry | undefined>();
  for (const { id, entry } of changes) last.set(id, entry);
  return last;
}
