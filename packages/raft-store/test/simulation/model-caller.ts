/** Draws calls that mix the features of a Raft store, makes them one at a time, and checks each against a model. */
import { drawInteger, drawOne, type World } from '@ds/sim';
import type { RaftStoreHandle, StoreTransaction } from '../../src/index.ts';
import {
  type Expiry,
  type Interval,
  Model,
  type Order,
  type Paging,
  positionOf,
  type Results,
  type Row,
  type Shape,
  type Step,
  type Value,
  type Write,
} from './model.ts';

export const FEATURES = [
  'ttl',
  'limit',
  'reverse',
  'duplicate',
  'counter',
  'array',
  'replacement',
  'feed',
  'resharding',
  'restore',
  'fault',
] as const;

export type Feature = (typeof FEATURES)[number];
export type Store = RaftStoreHandle<Value>;

/** Handles in two processes. A caller writes through the first, and reads through both. */
export type Stores = readonly [own: Store, other: Store];

/** What the callers of one run share. */
export interface Run {
  readonly world: World;
  readonly random: () => number;
  nowMs(): number;
  /** The serials of the orders that were committed. */
  readonly committed: Set<number>;
  nextSerial(): number;
  /** The definitions that the index `by` may have had since `fromMs`. */
  shapesSince(fromMs: number): readonly Shape[];
  /** Counts the features of a call that has just ended, with those that were at work beside it. */
  meet(features: ReadonlySet<Feature>, fromMs: number): void;
}

const SKUS = ['p', 'q', 'r'];
/** Six orders and a counter. */
const NAMES = [...'012345c'];
const KEYS_READ_BACK = 4;

export class Caller {
  readonly model: Model = new Model();
  readonly #run: Run;
  readonly #owner: string;
  #stores: Stores;
  /** The keys that the latest calls have written, or tried to. */
  #written: string[] = [];
  /** The last page of a query that has more. */
  #page:
    | { step: Step & { type: 'query' }; cursor: string; shape: Shape; fromMs: number }
    | undefined;

  /** @param owner the start of all its keys, of one length for all callers */
  constructor(run: Run, owner: string, stores: Stores) {
    this.#run = run;
    this.#owner = owner;
    this.#stores = stores;
  }

  /** A caller that continues on a store restored from a backup, which has one of `states`. */
  restoredOn(stores: Stores, states: Model['states']): Caller {
    const restored = new Caller(this.#run, this.#owner, stores);
    restored.model.states = states;
    return restored;
  }

  /**
   * Makes a random call. The other process then gets the keys that the call has written and some
   * that it has not, and makes a random read. It has none of the writer's state, and on a member it
   * reads from a follower.
   */
  async callAndReadBack(): Promise<void> {
    this.#written = [];
    await this.#callAtRandom();
    const [, other] = this.#stores;
    const keys = new Set(this.#written);
    while (keys.size < KEYS_READ_BACK) keys.add(this.#key(drawOne(this.#run.random, NAMES)));
    await Promise.all(Array.from(keys, (key) => this.#readThrough(other, { type: 'get', key })));
    await this.#readThrough(other, this.#read());
  }

  readAll(): Promise<unknown> {
    const reverse = this.#run.random() < 0.5;
    return this.#readThrough(this.#store, { type: 'range', limit: 100, reverse });
  }

  get #store(): Store {
    return this.#stores[0];
  }

  #callAtRandom(): Promise<unknown> {
    const { random } = this.#run;
    const draw = random();
    if (draw < 0.42) {
      const length = drawInteger(random, 2, 4);
      return this.transact(
        Array.from({ length }, () => (random() < 0.5 ? this.#write() : this.#read())),
      );
    }
    if (draw < 0.5) return this.transact(this.#refusedSteps());
    if (draw < 0.7) return this.writeBatch();
    if (draw < 0.8) return this.increment();
    return draw < 0.9 && this.#page
      ? this.nextPage()
      : this.#readThrough(this.#store, this.#read());
  }

  writeBatch(count: number = drawInteger(this.#run.random, 1, 3)): Promise<unknown> {
    const drawn = Array.from({ length: count }, () => this.#write());
    return this.write([...new Map(drawn.map((write) => [write.key, write])).values()]);
  }

  write(writes: readonly Write[]): Promise<unknown> {
    return this.#check(writes, () =>
      this.#store.batch(writes).then(() => writes.map(() => undefined)),
    );
  }

  increment(): Promise<unknown> {
    const step = { type: 'increment', key: this.#key('c'), ttlMs: this.#expiry().ttlMs } as const;
    return this.#check([step], async () => [
      await this.#store.increment(step.key, 1, step.ttlMs ? { ttlMs: step.ttlMs } : {}),
    ]);
  }

  /** @param meanwhile runs in the first attempt, before its last step */
  transact(steps: readonly Step[], meanwhile?: () => Promise<unknown>): Promise<unknown> {
    return this.#check(steps, (restart) =>
      this.#store.transaction(
        async (tx) => {
          restart();
          const results: Exclude<Results, string> = [];
          for (const step of steps) {
            if (step === steps.at(-1) && tx.attempt === 1) await meanwhile?.();
            results.push(await this.#inTransaction(tx, step));
          }
          return results;
        },
        { timeoutMs: 120_000 },
      ),
    );
  }

  /** Reads the first page of a query that has more, if the caller has two entries. */
  firstPage(): Promise<unknown> {
    return this.#readThrough(this.#store, {
      type: 'query',
      sku: undefined,
      limit: 1,
      reverse: this.#run.random() < 0.5,
    });
  }

  /** A cursor continues in the index that has issued it, or is rejected because that was replaced. */
  async nextPage(): Promise<void> {
    if (this.#page === undefined) return;
    const { step, cursor, shape, fromMs } = this.#page;
    this.#page = undefined;
    try {
      await this.#readThrough(this.#store, { ...step, limit: 3 }, cursor, shape);
    } catch (error) {
      const wasReplaced = this.#run.shapesSince(fromMs).length > 1;
      if (!(error instanceof RangeError && wasReplaced)) throw error;
    }
  }

  #readThrough(store: Store, step: Step, cursor?: string, shape?: Shape): Promise<unknown> {
    const fromMs = this.#run.nowMs();
    const read = async (): Promise<Results> => {
      if (step.type === 'get') return [(await store.get(step.key))?.value];
      if (step.type === 'range') return [(await store.range(this.#bounds(step))).entries];
      if (step.type !== 'query') throw new TypeError(`${step.type} is no read`);
      const page = await store.query('by', { ...this.#query(step), cursor });
      const last = page.entries.at(-1);
      const used = this.#run
        .shapesSince(fromMs)
        .find(({ length }) => length + 1 === last?.indexKey.length);
      if (page.cursor && used) {
        this.#page = {
          step: { ...step, after: positionOf(last!) },
          cursor: page.cursor,
          shape: used,
          fromMs,
        };
      }
      return [page.entries];
    };
    return this.#check([step], read, step.type === 'query', shape);
  }

  order(key: string, email?: string, skus: readonly string[] = SKUS): Write {
    const { random } = this.#run;
    const items = Array.from({ length: drawInteger(random, 1, 3) }, () => ({
      sku: drawOne(random, skus),
      n: drawInteger(random, 1, 3),
    }));
    const value: Order = {
      owner: this.#owner,
      serial: this.#run.nextSerial(),
      items,
      ...(email && { email }),
    };
    return { type: 'put', key: this.#key(key), value };
  }

  /** @param isPage whether the call reads its keys at different instants */
  async #check(
    steps: readonly Step[],
    call: (restart: () => void) => Promise<Results>,
    isPage = false,
    shape?: Shape,
  ): Promise<void> {
    const run = this.#run;
    let fromMs = run.nowMs();
    const observed = await call(() => (fromMs = run.nowMs())).catch((error): Results => {
      if (/^(KV|TXN)_DUPLICATE$/.test(error?.code)) return 'duplicate';
      throw error;
    });
    const during: Interval = { fromMs, toMs: run.nowMs() };
    if (isPage && this.model.mayExpire(during)) return;
    const possible = this.model.advance(
      steps,
      during,
      shape ? [shape] : run.shapesSince(fromMs),
      observed,
    );
    if (possible) {
      const detail = JSON.stringify({ steps, during, observed, possible: possible.slice(0, 2) });
      throw run.world.violated('every call agrees with the model', detail, 'x');
    }
    for (const step of steps) {
      if ('key' in step && step.type !== 'get') this.#written.push(step.key);
      if (step.type === 'put' && observed !== 'duplicate')
        run.committed.add((step.value as Order).serial);
    }
    run.meet(featuresOf(steps, observed), fromMs);
  }

  async #inTransaction(
    tx: StoreTransaction<Value>,
    step: Step,
  ): Promise<Row[] | Value | undefined> {
    if (step.type === 'get') return tx.get(step.key);
    if (step.type === 'range') return tx.range(this.#bounds(step));
    if (step.type === 'query') return tx.query('by', this.#query(step));
    if (step.type === 'increment') throw new TypeError('a transaction has no increment');
    if (step.type === 'delete') await tx.delete(step.key);
    else
      await tx.put(step.key, step.value, {
        ...(step.ttlMs && { ttlMs: step.ttlMs }),
        keepTtl: step.keepTtl,
      });
    return undefined;
  }

  #bounds({ limit, reverse }: Paging) {
    return { prefix: this.#key(''), limit, reverse };
  }

  #query({ sku, limit, reverse }: Step & { type: 'query' }) {
    return { prefix: sku ? [this.#owner, sku] : [this.#owner], limit, reverse };
  }

  #write(): Write {
    const { random } = this.#run;
    const key = String(drawInteger(random, 0, 5));
    if (random() < 0.15) return { type: 'delete', key: this.#key(key) };
    const email = random() < 0.5 ? `${this.#owner}${drawInteger(random, 0, 2)}` : undefined;
    return { ...this.order(key, email), ...this.#expiry() };
  }

  /** Reads, and then two orders with one address. */
  #refusedSteps(): Step[] {
    return [
      { type: 'get', key: this.#key('c') },
      { type: 'range', limit: 1, reverse: true },
      ...['4', '5'].map((key) => this.order(key, `${this.#owner}0`)),
    ];
  }

  #read(): Step {
    const { random } = this.#run;
    const paging = { limit: drawOne(random, [1, 1, 2, 3, 100]), reverse: random() < 0.5 };
    const draw = random();
    if (draw < 0.2) return { type: 'get', key: this.#key(drawOne(random, [...'012345ccc'])) };
    if (draw < 0.6) return { type: 'range', ...paging };
    return { type: 'query', sku: drawOne(random, [undefined, ...SKUS]), ...paging };
  }

  #expiry(): Expiry {
    const { random } = this.#run;
    const ttlMs = drawOne(random, [undefined, undefined, undefined, 5, 5, 150, 600, 60_000]);
    return { ...(ttlMs !== undefined && { ttlMs }), keepTtl: random() < 0.25 || undefined };
  }

  #key(name: string): string {
    return `${this.#owner}/${name}`;
  }
}

/** The features that have had an effect on a call. The feed follows every write. */
function featuresOf(steps: readonly Step[], observed: Results): Set<Feature> {
  const features = new Set<Feature>(observed === 'duplicate' ? ['duplicate'] : []);
  for (const [position, step] of steps.entries()) {
    const result = observed === 'duplicate' ? undefined : observed[position];
    const rows = Array.isArray(result) ? result : [];
    const values = [result, ...rows.map(({ value }) => value), 'value' in step && step.value];
    // A refused transaction has made its reads too, but their results are not known.
    const isUnseen = observed === 'duplicate';
    if ('limit' in step && (rows.length === step.limit || (isUnseen && step.limit === 1)))
      features.add('limit');
    if ('reverse' in step && step.reverse && (rows.length > 0 || isUnseen)) features.add('reverse');
    if (('ttlMs' in step && step.ttlMs) || rows.some((row) => row.expiresAtMs)) features.add('ttl');
    if (values.some((value) => typeof value === 'number')) features.add('counter');
    if (isUnseen && step.type === 'get' && step.key.endsWith('/c')) features.add('counter');
    if (values.some((value) => ((value as Order)?.items?.length ?? 0) > 1)) features.add('array');
    if (['put', 'delete', 'increment'].includes(step.type)) features.add('feed');
  }
  return features;
}
