/**
 * Which sagas need attention, without reading their histories.
 *
 * A saga has one place: it is ready, asleep until a time, waiting for a signal, parked, or ended.
 * The place changes in the same commit as the history, so the two never disagree. To find the next
 * sleeper is to read one key, however many there are.
 */
import type { KeyValueStore, Transaction } from '@ds/storage';
import { type IndexState, STATES, type State } from '../core/index-entry.ts';

export interface Entry extends IndexState {
  readonly id: string;
}

export interface ListOptions {
  readonly state: State;
  /** Only those whose time is not later. @default all */
  readonly untilMs?: number | undefined;
  /** Only those behind this one. */
  readonly after?: Entry | undefined;
  readonly limit: number;
  /** Only those on which these programs work. @default all */
  readonly owners?: readonly string[] | undefined;
}

/**
 * What sagas keep beside their histories. On another database than a `KeyValueStore` this is what
 * has to be written; there it may take its time, and return promises.
 */
export interface RunIndex<Tx> {
  /** Whether its transactions take their time, so that those of sagas may, too. @default false */
  readonly isAsynchronous?: boolean | undefined;
  /**
   * Called within the commit of what has happened to the saga.
   * @param from where it stood; undefined when it has just begun
   */
  move(tx: Tx, id: string, from: IndexState | undefined, to: IndexState): void | Promise<void>;
  /** Forgets a saga that has ended, and what its transactions have returned. */
  remove(entry: Entry): Promise<void>;
  /**
   * Keeps what a transaction has returned: its record is made before it runs. Undefined forgets
   * what was kept for this step before.
   */
  keepResult(tx: Tx, id: string, step: string, result: unknown): void | Promise<void>;
  result(id: string, step: string): unknown;
  /** Those of one state, in the order of their times. */
  list(options: ListOptions): readonly Entry[] | Promise<readonly Entry[]>;
}

/** Keys of sagas begin with these bytes; no text begins with the first. */
const PREFIX = [0xff, 0x73];
/** Behind the states in the keys: what transactions have returned. */
const RESULT = 100;
const TIME_AT = 3;
const ID_AT = 10;
const TWO_TO_32 = 0x1_0000_0000;

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/**
 * Beside an embedded journal, in the same store:
 *
 *     ff 73 <state> <time> <id>   a saga in that state; the time is 7 bytes, the highest first
 *     ff 73 64 <id> 00 <step>     what a transaction has returned, as JSON
 */
export class StoreIndex implements RunIndex<Transaction> {
  readonly #store: KeyValueStore;

  constructor(store: KeyValueStore) {
    this.#store = store;
  }

  move(tx: Transaction, id: string, from: IndexState | undefined, to: IndexState): void {
    if (from) tx.delete(entryKey(from, id));
    tx.put(entryKey(to, id), EMPTY);
  }

  remove(entry: Entry): Promise<void> {
    return this.#store.write([
      { type: 'delete', key: entryKey(entry, entry.id) },
      { type: 'deleteRange', prefix: key(`${entry.id}\0`) },
    ]);
  }

  keepResult(tx: Transaction, id: string, step: string, result: unknown): void {
    if (result === undefined) tx.delete(key(`${id}\0${step}`));
    else tx.put(key(`${id}\0${step}`), encoder.encode(JSON.stringify(result)));
  }

  result(id: string, step: string): unknown {
    const value = this.#store.get(key(`${id}\0${step}`));
    return value && JSON.parse(decoder.decode(value));
  }

  list({ state, untilMs, after, limit }: ListOptions): readonly Entry[] {
    const prefix = Uint8Array.of(...PREFIX, STATES.indexOf(state));
    const bounds = {
      ...(after && { gt: entryKey(after, after.id) }),
      ...(untilMs !== undefined && { lt: entryKey({ state, atMs: Math.floor(untilMs) + 1 }, '') }),
    };
    return Array.from(this.#store.range({ prefix, ...bounds, limit }), (entry) => ({
      id: decoder.decode(entry.key.subarray(ID_AT)),
      state,
      atMs: timeIn(entry.key),
    }));
  }
}

const EMPTY = new Uint8Array();

function key(text: string): Uint8Array {
  const name = encoder.encode(text);
  const bytes = new Uint8Array(TIME_AT + name.length);
  bytes.set([...PREFIX, RESULT]);
  bytes.set(name, TIME_AT);
  return bytes;
}

function entryKey({ state, atMs }: IndexState, id: string): Uint8Array {
  const name = encoder.encode(id);
  const bytes = new Uint8Array(ID_AT + name.length);
  const high = Math.floor(atMs / TWO_TO_32);
  const low = atMs % TWO_TO_32;
  bytes[0] = PREFIX[0]!;
  bytes[1] = PREFIX[1]!;
  bytes[2] = STATES.indexOf(state);
  bytes[3] = high >>> 16;
  bytes[4] = high >>> 8;
  bytes[5] = high;
  bytes[6] = low >>> 24;
  bytes[7] = low >>> 16;
  bytes[8] = low >>> 8;
  bytes[9] = low;
  bytes.set(name, ID_AT);
  return bytes;
}

function timeIn(bytes: Uint8Array): number {
  const high = (bytes[TIME_AT]! << 16) | (bytes[TIME_AT + 1]! << 8) | bytes[TIME_AT + 2]!;
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  return high * TWO_TO_32 + view.getUint32(TIME_AT + 3);
}
