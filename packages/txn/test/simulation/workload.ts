/**
 * Random list-append transactions (Kingsbury and Alvaro, "Elle", VLDB 2020) with ranges and deletes.
 *
 * A range counts as a read of every key that it covers, so a phantom is a missed append. Some keys
 * exist from the start and can only be deleted, which counts as their only append. Read committed
 * allows lost updates, so such a transaction appends only to its client's own key.
 */
import assert from 'node:assert/strict';
import { type Clock, sleep } from '@ds/clock';
import { drawInteger, drawOne } from '@ds/sim';
import { type Attempt, DELETED, Ledger, type List, type Mode } from './ledger.ts';

interface Bounds {
  readonly gte?: string;
  readonly lte?: string;
  readonly limit?: number;
  readonly reverse?: boolean;
}
type Row = { readonly key: string; readonly value: string };
type Maybe<T> = T | Promise<T>;

/** Covers both the synchronous and the asynchronous `tx`, with the encoding `'text'`. */
export interface Tx {
  get(key: string): Maybe<string | undefined>;
  range(bounds: Bounds): Maybe<Row[]>;
  put(key: string, value: string): Maybe<void>;
  delete(key: string): Maybe<void>;
}

export interface Database {
  run<T>(body: (tx: Tx) => Promise<T>, options?: object): Promise<T>;
  serial?<T>(body: (tx: Tx) => T): Promise<T>;
}

export interface Client {
  readonly db: Database;
  readonly clock: Clock;
  readonly random: () => number;
  /** False once the process has crashed. It then acknowledges nothing. */
  isAlive(): boolean;
  /** A key that only this client appends to. */
  readonly ownKey?: string;
  /** The value of `ownKey`, if it is known. Allows a write without a read. */
  ownList?: List | undefined;
}

export interface Failure {
  readonly error: { readonly code?: string; readonly id?: string };
  readonly attempt: Attempt | undefined;
}

/** Yields the result of each call on `tx` and receives its value, so that it runs in both modes. */
type Program = Generator<unknown, void, unknown>;

const SHARED = [...'adgknqtwbehlorux'];
const DELETABLE = ['c', 'j', 'p', 'v'];
/** Exactly one of these exists. They are not lists, and are outside the random ranges. */
export const TOKEN_KEYS: readonly string[] = ['0', '1', '~'];
export const OWN_KEYS: readonly string[] = ['f', 'i', 'm', 's', 'y', 'z'];
/** A crashed node would never remove its promise hooks, which then slow down all later seeds. */
export const SIMULATED = { encoding: 'text', asyncContext: false } as const;
const THROWN = new Error('thrown by the function');
const CANCELLED = new Error('cancelled by the caller');

export class Workload {
  readonly ledger: Ledger = new Ledger(DELETABLE);
  readonly counts: Record<string, number> = {};
  /** Every key that may exist, in order. */
  readonly keys: readonly string[];
  readonly #shared: readonly string[];
  readonly #thinkMs: number;
  readonly #readShare: number;

  /** `stepMs` is the typical duration of a step, which scales the pauses and the short timeouts. */
  constructor(random: () => number, stepMs: number, ownKeys: readonly string[] = []) {
    this.#shared = SHARED.slice(0, drawOne(random, [5, 8, 16]));
    this.keys = [...this.#shared, ...DELETABLE, ...ownKeys].sort();
    this.#thinkMs = stepMs;
    this.#readShare = drawOne(random, [0.4, 0.6, 0.75]);
  }

  count(name: string): void {
    this.counts[name] = (this.counts[name] ?? 0) + 1;
  }

  load(db: Database): Promise<void> {
    return db.run(async (tx) => {
      for (const key of DELETABLE) await tx.put(key, '[]');
      await tx.put(TOKEN_KEYS[0]!, '');
    });
  }

  /** Reads every key, by `get` and by `range`, which must agree. */
  async readAll(db: Database, mode: Mode): Promise<Attempt> {
    const attempt = this.ledger.begin(mode, this.ledger.next());
    const rows = await db.run(async (tx) => {
      const values = await Promise.all(this.keys.map((key) => tx.get(key)));
      return { values, all: await tx.range({}) };
    });
    const lists = rows.all.filter(({ key }) => !TOKEN_KEYS.includes(key));
    attempt.tokens = rows.all.length - lists.length;
    const found = this.keys.map((key, i) => ({ key, value: rows.values[i] }));
    assert.deepEqual(
      lists,
      found.filter(({ value }) => value !== undefined),
    );
    for (const { key, value } of found) read(attempt, key, value);
    return Object.assign(attempt, { outcome: 'committed', end: this.ledger.next() });
  }

  /** Runs one transaction. Returns its failure, unless the transaction itself provoked it. */
  async transact(client: Client, mode: Mode): Promise<Failure | undefined> {
    const { db, clock, random } = client;
    const start = this.ledger.next();
    const steps = Array.from({ length: drawInteger(random, 1, 5) }, () => this.#step(client, mode));
    const twist = drawOne(random, TWISTS);
    const before = client.ownList;
    let attempt: Attempt | undefined;
    const begin = (): Attempt => {
      if (attempt) this.count('retries');
      if (attempt) attempt.outcome = 'aborted';
      return (attempt = this.ledger.begin(mode, start));
    };
    const serial = (tx: Tx): void => {
      const current = begin();
      for (const step of steps) {
        const program = step(tx, current);
        for (let next = program.next(); !next.done;) next = program.next(next.value);
      }
      if (twist === 'throws') throw THROWN;
    };
    const body = async (tx: Tx): Promise<void> => {
      const current = begin();
      for (const step of steps) {
        const program = step(tx, current);
        try {
          for (let next = program.next(); !next.done;) next = program.next(await next.value);
        } catch (error) {
          // A conflict dooms the attempt even if the function catches it.
          if (twist === 'catches' && !(error instanceof assert.AssertionError)) {
            current.outcome = 'aborted';
            return;
          }
          throw error;
        }
        if (random() < 0.5) await sleep(clock, 2 * this.#thinkMs * random());
      }
      if (twist === 'throws') throw THROWN;
      if (twist === 'hangs') await new Promise(() => {});
    };
    const stop = new AbortController();
    const soonMs = this.#thinkMs * (1 + 8 * random());
    if (twist === 'cancels') clock.setTimer(soonMs, () => stop.abort(CANCELLED));
    const options = {
      isolation: mode,
      ...(twist === 'cancels' && { signal: stop.signal }),
      ...((twist === 'hangs' || twist === 'hurries') && { timeoutMs: soonMs }),
      ...(twist === 'once' && { maxAttempts: 1 }),
    };
    const running = mode === 'serial' ? db.serial!(serial) : db.run(body, options);
    const error = await running.then(
      () => undefined,
      (reason) => reason,
    );
    const last = attempt as Attempt | undefined;
    const wroteOwn = last?.operations.some((o) => o.type === 'append' && o.key === client.ownKey);
    if (!client.isAlive()) return undefined;
    if (error === undefined) {
      assert(last?.outcome === 'unknown', 'an attempt committed after one of its calls had failed');
      Object.assign(last, { outcome: 'committed', end: this.ledger.next() });
      if (wroteOwn) client.ownList = ownListAfter(last, client.ownKey!, before);
      this.count(`committed.${mode}`);
      return undefined;
    }
    const code = error === THROWN ? 'thrown' : error === CANCELLED ? 'cancelled' : error.code;
    this.count(code);
    const isUnknown = code === 'TXN_UNCERTAIN';
    if (isUnknown) client.ownList = undefined;
    else if (last) Object.assign(last, { outcome: 'aborted', hasThrown: error === THROWN });
    // On one store, a timeout during the sync leaves the outcome open, with no id to resolve.
    const provoked = isUnknown && error.id === undefined ? error.cause?.code : code;
    return PROVOKED[twist]?.includes(provoked) ? undefined : { error, attempt: last };
  }

  /** Draws a step, which every attempt of the transaction repeats with new values. */
  #step(client: Client, mode: Mode): (tx: Tx, attempt: Attempt) => Program {
    const { random, ownKey } = client;
    if (mode !== 'read-committed' && random() < 0.08) {
      const to = drawOne(random, TOKEN_KEYS);
      return (tx, attempt) => moveToken(tx, attempt, to);
    }
    if (random() < this.#readShare) {
      const [gte, lte] = [drawOne(random, this.keys), drawOne(random, this.keys)].sort() as [
        string,
        string,
      ];
      if (random() < 0.35) {
        const limit = random() < 0.4 && { limit: drawInteger(random, 1, 3) };
        const bounds = { gte, lte, reverse: random() < 0.3, ...limit };
        return (tx, attempt) => this.#range(tx, attempt, bounds);
      }
      const key = drawOne(random, random() < 0.7 ? this.#shared : this.keys);
      return function* (tx, attempt) {
        read(attempt, key, yield tx.get(key));
      };
    }
    const isAwaited = random() < 0.85;
    if (ownKey !== undefined && (mode === 'read-committed' || random() < 0.25)) {
      const known = client.ownList;
      return (tx, attempt) => this.#append(tx, attempt, ownKey, isAwaited, known);
    }
    const key = drawOne(random, this.#shared);
    const deleted = random() < 0.08 ? drawOne(random, DELETABLE) : undefined;
    return (tx, attempt) =>
      deleted ? this.#delete(tx, attempt, deleted, key) : this.#append(tx, attempt, key, isAwaited);
  }

  *#append(tx: Tx, attempt: Attempt, key: string, isAwaited: boolean, known?: List): Program {
    const list = known ? ownListAfter(attempt, key, known) : read(attempt, key, yield tx.get(key));
    const value = this.ledger.next();
    attempt.operations.push({ type: 'append', key, value });
    const written = tx.put(key, JSON.stringify([...list, value]));
    if (isAwaited) yield written;
  }

  /** Also appends to `witness`, which shows whether the transaction has committed. */
  *#delete(tx: Tx, attempt: Attempt, key: string, witness: string): Program {
    yield* this.#append(tx, attempt, witness, true);
    if (read(attempt, key, yield tx.get(key)).length > 0) return;
    attempt.operations.push({ type: 'append', key, value: this.ledger.next() });
    yield tx.delete(key);
  }

  *#range(tx: Tx, attempt: Attempt, bounds: Bounds): Program {
    const rows = (yield tx.range(bounds)) as Row[];
    const covered = this.keys.filter((key) => key >= bounds.gte! && key <= bounds.lte!);
    if (bounds.reverse) covered.reverse();
    let found = 0;
    for (const key of covered) {
      if (found === bounds.limit) break;
      read(attempt, key, rows[found]?.key === key ? rows[found++]!.value : undefined);
    }
    assert(found === rows.length, `${JSON.stringify(bounds)} gave ${JSON.stringify(rows)}`);
  }
}

/** The errors that a transaction brings upon itself. */
const PROVOKED: Readonly<Record<string, readonly string[]>> = {
  throws: ['thrown'],
  hangs: ['TXN_TIMEOUT'],
  hurries: ['TXN_TIMEOUT'],
  cancels: ['cancelled'],
  once: ['TXN_CONFLICT', 'TXN_DEADLOCK'],
};
const TWISTS = [...Object.keys(PROVOKED), 'catches', 'catches', ...Array<string>(18).fill('none')];

function read(attempt: Attempt, key: string, text: unknown): List {
  const absent = DELETABLE.includes(key) ? [DELETED] : [];
  const value: List = text === undefined ? absent : JSON.parse(text as string);
  attempt.operations.push({ type: 'read', key, value });
  return value;
}

function* moveToken(tx: Tx, attempt: Attempt, to: string): Program {
  const found = ((yield tx.range({ lte: TOKEN_KEYS[1]! })) as Row[]).map(({ key }) => key);
  if ((yield tx.get(TOKEN_KEYS[2]!)) !== undefined) found.push(TOKEN_KEYS[2]!);
  if ((attempt.tokens ?? 1) === 1) attempt.tokens = found.length;
  if (found.length !== 1 || found[0] === to) return;
  yield tx.delete(found[0]!);
  yield tx.put(to, '');
}

function ownListAfter({ operations }: Attempt, key: string, before: List = []): List {
  let list = before;
  for (const { type, value } of operations.filter((operation) => operation.key === key)) {
    list = type === 'read' ? value : list.concat(value);
  }
  return list;
}
