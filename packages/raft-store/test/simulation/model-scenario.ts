/**
 * One seeded run in which all features of a Raft store meet, checked against model.ts.
 *
 * Each caller owns some keys, and uses TTLs, limits, reverse scans, a unique index, counters and an
 * index over an array. The callers share log entries, so a call costs less the more there are. A
 * consumer follows the feed throughout. In each round, while the calls continue:
 *  - one alteration moves the keys, replaces that index, and builds a unique one over duplicates;
 *  - members crash, pause or are cut off;
 *  - a backup is taken. It is then restored, and some callers continue on the copy too.
 *
 * Beyond each result, the run checks:
 *  1. The feed ends at the stored state, and shows no write that was refused.
 *  2. Every index equals its records, in the store and in each copy.
 *  3. Steady expiries do not starve a transaction that reads the expiring keys, and it sees none that
 *     has expired.
 */
import { drawInteger, drawOne, seededRandom, type World } from '@ds/sim';
import type { StoreIndex } from '../../src/index.ts';
import {
  AlterationRefused,
  awaitedLater,
  type Deploy,
  type Deployment,
  elapse,
  MEMBERS,
  type Restore,
  type StoreChanges,
} from './deployment.ts';
import type { Model, Order, Shape } from './model.ts';
import {
  Caller,
  FEATURES,
  type Feature,
  type Run,
  type Store,
  type Stores,
} from './model-caller.ts';

const WALL_MS = 1_700_000_000_000;
const EXPIRY_GAP_MS = 50;
const MAX_RUNS_BESIDE_EXPIRIES = 5;
const FAULTS_PER_ROUND = 2;
const CALLS_ON_A_COPY = 5;
/** Between the calls of one caller. The long ones let keys expire before they are overwritten. */
const PAUSES_MS = [0, 0, 0, 0, 0, 0, 0, 10, 60, 200];
/** Once a round has its calls, all callers together make one call per this time. */
const SLOW_INTERVAL_MS = 20;
const SHAPES: readonly Shape[] = [['sku', 'n'], ['sku']];
const EMAIL: StoreIndex = { fields: 'email', unique: true };
/** A split lies within the keys of one caller. */
const LAYOUTS: readonly StoreChanges[] = [
  { shards: 1 },
  { shards: 2 },
  { shards: 3 },
  { splitAt: ['c01/3'] },
  { splitAt: ['c00/2', 'c02/4'] },
];

export interface ModelSize {
  /** From 3 to 100. */
  readonly callers: number;
  readonly rounds: number;
  /** The callers continue until they have made this many checked calls, and then slow down. */
  readonly callsPerRound: number;
}

interface Backup {
  readonly restore: Restore;
  /** For some callers: the states in which the backup may have their keys. */
  readonly states: ReadonlyMap<Caller, Model['states']>;
}

type Pair = `${Feature}+${Feature}`;

/**
 * `calls` counts the checked calls, and `writes` those of them that wrote or tried to. A pair of
 * features, such as `ttl+feed`, counts those in which both were at work.
 */
export type ModelRun = Record<
  Pair | 'calls' | 'writes' | 'crashes' | 'pauses' | 'partitions' | 'events',
  number
>;

export const PAIRS: readonly Pair[] = FEATURES.flatMap((first, position) =>
  FEATURES.slice(position + 1).map((second) => `${first}+${second}` as const),
);

export async function runModel(deploy: Deploy, size: ModelSize, seed: number): Promise<ModelRun> {
  await using deployment = deploy({ seed, wallMs: WALL_MS });
  const scenario = new ModelScenario(deployment, seededRandom(seed, 'model'));
  await deployment.run(scenario.run(size));
  const { crashes, pauses, partitions, events } = deployment.world.counts();
  return { ...scenario.coverage(), crashes, pauses, partitions, events } as ModelRun;
}

class ModelScenario implements Run {
  readonly world: World;
  readonly random: () => number;
  readonly committed = new Set<number>();
  readonly #deployment: Deployment;
  /** By feature of the background: when it was last at work. Infinite while it is. */
  readonly #untilMs = new Map<Feature, number>();
  /** The definitions of the index `by`, and when each was certainly replaced. */
  readonly #shapes: { readonly shape: Shape; untilMs: number }[] = [];
  /** By set of features, with a bit for each: the calls in which exactly those were at work. */
  readonly #calls = new Map<number, number>();
  #layout: StoreChanges;
  #serial = 0;
  /** Of the calls that are due by the end of the current round. */
  #callsLeft = 0;
  #slowPauseMs = 0;

  constructor(deployment: Deployment, random: () => number) {
    this.world = deployment.world;
    this.random = random;
    this.#deployment = deployment;
    this.#layout = drawOne(random, LAYOUTS);
  }

  nowMs(): number {
    return WALL_MS + this.world.now;
  }

  nextSerial(): number {
    return ++this.#serial;
  }

  shapesSince(fromMs: number): readonly Shape[] {
    return this.#shapes.filter(({ untilMs }) => untilMs >= fromMs).map(({ shape }) => shape);
  }

  meet(own: ReadonlySet<Feature>, fromMs: number): void {
    this.#callsLeft -= 1;
    let met = 0;
    for (const [bit, feature] of FEATURES.entries()) {
      if (own.has(feature) || (this.#untilMs.get(feature) ?? 0) >= fromMs) met |= 1 << bit;
    }
    this.#calls.set(met, (this.#calls.get(met) ?? 0) + 1);
  }

  coverage(): Partial<ModelRun> {
    const callsWith = (features: readonly string[]): number => {
      const wanted = features.reduce(
        (bits, each) => bits | (1 << FEATURES.indexOf(each as Feature)),
        0,
      );
      return [...this.#calls].reduce(
        (sum, [met, n]) => sum + ((met & wanted) === wanted ? n : 0),
        0,
      );
    };
    const pairs = PAIRS.map((pair) => [pair, callsWith(pair.split('+'))]);
    return { calls: callsWith([]), writes: callsWith(['feed']), ...Object.fromEntries(pairs) };
  }

  async run(size: ModelSize): Promise<void> {
    const deployment = this.#deployment;
    this.#slowPauseMs = SLOW_INTERVAL_MS * size.callers;
    const indexes = { by: this.#nextIndex(), email: EMAIL };
    await deployment.create('s', { ...this.#layout, indexes, changes: true });
    const [onClient, onMember] = await this.#open('s');
    const callers = Array.from({ length: size.callers }, (_, n) => {
      const owner = `c${String(n).padStart(2, '0')}`;
      return new Caller(this, owner, n % 3 === 2 ? [onMember, onClient] : [onClient, onMember]);
    });
    await Promise.all(callers.map((caller) => caller.writeBatch(4).then(() => caller.increment())));
    const feed = follow(onClient, this.random);
    for (let round = 0; round < size.rounds; round += 1) {
      this.#callsLeft += size.callsPerRound;
      await this.#round(round, callers, onClient);
    }
    await this.#checkFeed(onClient, feed);
    await this.#readBesideExpiries(onClient);
  }

  async #open(name: string): Promise<Stores> {
    return [await this.#deployment.open('x', name), await this.#deployment.open('a', name)];
  }

  async #round(round: number, callers: readonly Caller[], store: Store): Promise<void> {
    const { random } = this;
    const [straddler, ...others] = callers as [Caller, ...Caller[]];
    const archived = others.splice(0, Math.ceil(others.length / 6));
    const layout = drawOne(
      random,
      LAYOUTS.filter((each) => each !== this.#layout),
    );
    this.#layout = layout;
    // A new layout fails every transaction that has read a range, which would hide a phantom. So
    // some rounds move the keys only after the transaction that spans the replacement has ended.
    const movesLater = random() < 0.25;
    const replacing = this.#replaceIndexes(round, store, movesLater ? undefined : layout);
    const straddling = straddle(straddler, awaitedLater(replacing));
    const altering = movesLater
      ? straddling.then(() => this.#alter(['resharding'], layout))
      : straddling;
    const disturbed = awaitedLater(Promise.all([altering, this.#injectFaults()]));
    const keepCalling = (some: readonly Caller[], until: Promise<unknown>) =>
      Promise.all(some.map((caller) => this.#keepCalling(caller, until)));
    const backingUp = async (): Promise<Backup> => {
      await keepCalling(archived, elapse(this.world, drawInteger(random, 50, 500)));
      // These callers wait meanwhile, so their models say what the backup must hold.
      const restore = await this.#during(['restore'], () => this.#backUp());
      const states = new Map(archived.map((caller) => [caller, caller.model.states]));
      await keepCalling(archived, disturbed);
      return { restore, states };
    };
    const backup = awaitedLater(backingUp());
    await keepCalling(others, Promise.all([backup, disturbed]));
    const useUpTheCalls = async (caller: Caller): Promise<void> => {
      while (this.#callsLeft > 0) await caller.callAndReadBack();
    };
    await Promise.all(callers.map(useUpTheCalls));
    await Promise.all(callers.map((caller) => caller.readAll()));
    await this.#checkIndexes('s');
    await this.#continueOnCopy(`copy${round}`, await backup);
  }

  async #keepCalling(caller: Caller, until: Promise<unknown>): Promise<void> {
    let isOver = false;
    const over = awaitedLater(until.finally(() => (isOver = true)));
    while (!isOver) {
      await caller.callAndReadBack();
      const pauseMs = this.#callsLeft > 0 ? drawOne(this.random, PAUSES_MS) : this.#slowPauseMs;
      if (pauseMs > 0) await Promise.race([over, elapse(this.world, pauseMs)]);
    }
    await over;
  }

  async #during<T>(features: readonly Feature[], work: () => Promise<T>): Promise<T> {
    for (const feature of features) this.#untilMs.set(feature, Number.POSITIVE_INFINITY);
    const result = await work();
    for (const feature of features) this.#untilMs.set(feature, this.nowMs());
    return result;
  }

  /**
   * Together they are shorter than the timeout of a call, and `a`, which has callers, does not
   * crash. So every call has a known outcome.
   */
  async #injectFaults(): Promise<void> {
    const { world, random } = this;
    for (let faults = 0; faults < FAULTS_PER_ROUND; faults += 1) {
      await elapse(world, drawInteger(random, 0, 700));
      const kind = drawOne(random, ['crash', 'pause', 'partition']);
      const member = drawOne(random, kind === 'crash' ? MEMBERS.slice(1) : MEMBERS);
      await this.#during(['fault'], async () => {
        if (kind === 'crash') world.crash(member);
        else if (kind === 'pause') world.pause(member);
        else world.partition([[member], [...MEMBERS, 'x'].filter((id) => id !== member)]);
        // The longest outlasts an election.
        await elapse(world, drawOne(random, [50, 150, 400, 1_600]));
        if (kind === 'crash') world.restart(member);
        else if (kind === 'pause') world.resume(member);
        else world.heal();
      });
    }
  }

  #nextIndex(): StoreIndex {
    const former = this.#shapes.at(-1)?.shape;
    const shape = drawOne(
      this.random,
      SHAPES.filter((each) => each !== former),
    );
    this.#shapes.push({ shape, untilMs: Number.POSITIVE_INFINITY });
    return this.#indexOf(shape);
  }

  #indexOf(shape: Shape): StoreIndex {
    const fields = ['owner', ...shape.map((field) => `items.${field}`)];
    return { fields, scope: drawOne(this.random, ['local', 'global']) };
  }

  /** @param moves the change of the layout, if it is part of the same alteration */
  async #replaceIndexes(
    round: number,
    store: Store,
    moves: StoreChanges | undefined,
  ): Promise<void> {
    const name = `twins${round}`;
    await store.put(`${name}/z`, { code: 1 } as never);
    const former = this.#shapes.at(-1)!;
    const indexes = {
      by: this.#nextIndex(),
      [name]: { fields: 'code', unique: true, prefix: `${name}/` },
      ...(round > 0 && { [`twins${round - 1}`]: null }),
    };
    const features: Feature[] = moves ? ['replacement', 'resharding'] : ['replacement'];
    const altering = this.#alter(features, { ...moves, indexes });
    await Promise.all([altering, this.#deleteTwinsDuringTheBuild(store, name)]);
    former.untilMs = this.nowMs();
  }

  /** The build of the index meets two records with one code, unless this removes both in time. */
  async #deleteTwinsDuringTheBuild(store: Store, index: string): Promise<void> {
    const isAnnounced = (error: { code?: string }): boolean => error.code !== 'KV_UNSUPPORTED';
    while (!(await store.query(index).then(() => true, isAnnounced))) await elapse(this.world, 15);
    await store.put(`${index}/a`, { code: 1 } as never).catch((error) => {
      this.#check(error.code === 'KV_DUPLICATE', 'a put succeeds', error.message);
    });
    await store.batch(['a', 'z'].map((key) => ({ type: 'delete', key: `${index}/${key}` })));
  }

  #alter(features: readonly Feature[], changes: StoreChanges): Promise<void> {
    return this.#during(features, async () => {
      for (let attempts = 1; ; attempts += 1) {
        const refusal = await this.#deployment.alter('s', changes).catch((error) => error);
        if (refusal === undefined) return;
        // The build has met the twins, or a member was down.
        const mayRetry = refusal instanceof AlterationRefused && attempts < 20;
        this.#check(mayRetry, 'an alteration ends', refusal.message);
        await elapse(this.world, 300);
      }
    });
  }

  /** A backup may fail during a fault or a cutover. */
  async #backUp(): Promise<Restore> {
    for (let attempts = 1; ; attempts += 1) {
      const { crashes } = this.world.counts();
      try {
        return await this.#deployment.backUp('s');
      } catch (error) {
        const { code } = Object(error);
        // A replica that restarts loses its part of a snapshot, whose reads then get KV_CLOSED.
        const hasCrashed = this.world.counts().crashes > crashes;
        const isLost =
          code === 'KV_CLOSED' ? hasCrashed : /UNAVAILABLE|SNAPSHOT_EXPIRED/.test(code);
        if (attempts === 10 || !isLost) throw error;
        await elapse(this.world, 300);
      }
    }
  }

  async #continueOnCopy(name: string, { restore, states }: Backup): Promise<void> {
    const indexes = { by: this.#indexOf(this.#shapes.at(-1)!.shape), email: EMAIL };
    await restore(name, { indexes, changes: true });
    const stores = await this.#open(name);
    const [copy] = stores;
    const callers = Array.from(states, ([caller, each]) => caller.restoredOn(stores, each));
    const feed = follow(copy, this.random);
    const call = async (caller: Caller): Promise<void> => {
      await caller.readAll();
      for (let calls = 0; calls < CALLS_ON_A_COPY; calls += 1) await caller.callAndReadBack();
    };
    await this.#during(['restore'], () => Promise.all(callers.map(call)));
    await Promise.all([this.#checkFeed(copy, feed), this.#checkIndexes(name)]);
  }

  async #checkFeed(store: Store, feed: ReturnType<typeof follow>): Promise<void> {
    const textOf = (entries: Iterable<readonly [string, unknown]>) =>
      JSON.stringify([...entries].sort());
    for (let tries = 0; ; tries += 1) {
      const stored = (await store.range()).entries.map(({ key, value }) => [key, value] as const);
      if (textOf(stored) === textOf(feed.copy)) break;
      this.#check(tries < 100, 'the feed ends at the stored state', [stored, [...feed.copy]]);
      await Promise.race([feed.ended, elapse(this.world, 200)]);
    }
    const refused = [...feed.serials].filter((each) => !this.committed.has(each));
    this.#check(refused.length === 0, 'the feed has only committed writes', refused);
    await feed.stop();
  }

  async #checkIndexes(name: string): Promise<void> {
    const { problems } = await this.#deployment.checkIndexes(name);
    this.#check(problems.length === 0, 'every index equals its records', problems);
  }

  /** Sessions expire and begin during every run of a slow report. */
  async #readBesideExpiries(store: Store): Promise<void> {
    const { world } = this;
    const session = (n: number) =>
      ({ type: 'put', key: `session/${n}`, value: n, ttlMs: 1 + EXPIRY_GAP_MS * n }) as const;
    await store.batch(Array.from({ length: 60 }, (_, n) => session(n)));
    const storedMs = this.nowMs();
    await elapse(world, EXPIRY_GAP_MS);
    const report = store.transaction(async (tx) => {
      const expired = (this.nowMs() - storedMs - 3) / EXPIRY_GAP_MS;
      const rows = await tx.range({ prefix: 'session/' });
      const stale = rows.filter(({ value }) => (value as number) < expired);
      this.#check(stale.length === 0, 'a transaction reads no expired key', stale);
      await elapse(world, 300);
      return tx.attempt;
    });
    let isOver = false;
    const over = report.finally(() => (isOver = true));
    for (let n = 100; !isOver; n += 1) {
      await Promise.race([over, store.put(`session/${n}`, n).then(() => elapse(world, 100))]);
    }
    const runs = await over;
    this.#check(runs <= MAX_RUNS_BESIDE_EXPIRIES, 'expiries do not starve a reader', runs);
  }

  #check(holds: boolean, invariant: string, detail: unknown): void {
    if (!holds) throw this.world.violated(invariant, JSON.stringify(detail), 'x');
  }
}

/** A cursor and a transaction that span the alteration must notice it. */
async function straddle(caller: Caller, altering: Promise<unknown>): Promise<void> {
  await caller.write([caller.order('6'), caller.order('7')]);
  await caller.firstPage();
  // The range is empty, so that only the write in between can change it.
  const query = { type: 'query', sku: 'z', limit: 100, reverse: false } as const;
  await caller.transact([query, caller.order('7')], async () => {
    await altering;
    await caller.write([caller.order('6', undefined, ['z'])]);
  });
  await altering;
  await caller.nextPage();
}

/** A consumer that keeps a copy of the store, and often resumes from its position. */
function follow(store: Store, random: () => number) {
  const copy = new Map<string, unknown>();
  const serials = new Set<number>();
  const stopping = new AbortController();
  const consume = async (): Promise<void> => {
    for (let after: string | undefined; !stopping.signal.aborted;) {
      let left = drawOne(random, [1, 20, 500]);
      for await (const change of store.changes({ after, signal: stopping.signal })) {
        after = change.position;
        if (change.type === 'delete') copy.delete(change.key);
        if (change.type === 'put') {
          copy.set(change.key, change.value);
          const { serial } = change.value as Partial<Order>;
          if (serial !== undefined) serials.add(serial);
        }
        if (--left === 0) break;
      }
    }
  };
  const ended = awaitedLater(
    consume().catch((error) => {
      if (!stopping.signal.aborted) throw error;
    }),
  );
  const stop = (): Promise<void> => {
    stopping.abort();
    return ended;
  };
  return { copy, serials, ended, stop };
}
