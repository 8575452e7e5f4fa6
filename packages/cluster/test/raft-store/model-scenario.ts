/**
 * One seeded run in which all features of a Raft store meet, checked against model.ts.
 *
 * Two callers on a client use TTLs, limits, reverse scans, a unique index, counters and an index
 * over an array. Meanwhile one alteration moves the keys, replaces that index and builds another
 * unique one over duplicates; a member fails; a consumer follows the feed; and a backup is taken.
 * The backup is then restored, and one caller continues on the copy. Beyond each result, it checks:
 *  1. The feed ends at the stored state, and shows no write that was refused.
 *  2. Every index equals its records, in the store and in the copy.
 *  3. Steady expiries do not starve a transaction that reads the expiring keys, and it sees none that
 *     has expired.
 *
 * Most runs have one member, because replication costs most of the time and these features do not
 * depend on it. Every tenth has three.
 */
import { drawInteger, drawOne, seededRandom } from '@ds/sim';
import { backupStores, restoreStores } from '../../src/admin.ts';
import type { MemberHandle, StoreChanges, StoreIndex } from '../../src/index.ts';
import { collect } from '../backup/contents.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';
import type { Order, Shape, Value } from './model.ts';
import { Caller, FEATURES, type Feature, type Run, type Store } from './model-caller.ts';

const JSON_VALUES = { encoding: 'json' } as const;
const WALL_MS = 1_700_000_000_000;
const EXPIRY_GAP_MS = 50;
const MAX_RUNS_BESIDE_EXPIRIES = 5;
const SHAPES: readonly Shape[] = [['sku', 'n'], ['sku']];
const LAYOUTS: readonly (readonly [shards: number, next: StoreChanges])[] = [
  [1, { shards: 2 }],
  [1, { splitAt: ['m/3'] }],
  [2, { shards: 1 }],
  [2, { splitAt: ['n/2'] }],
];

/** By pair of features, such as `ttl+feed`: the calls in which both were at work. */
export type ModelRun = Record<`${Feature}+${Feature}`, number> & { calls: number; events: number };

export const PAIRS: readonly `${Feature}+${Feature}`[] = FEATURES.flatMap((first, position) =>
  FEATURES.slice(position + 1).map((second) => `${first}+${second}` as const),
);

/**
 * A run that fails closes its cluster, which rejects the work that it has yet to await. That must
 * not count as an unhandled rejection. A run that continues still gets the error when it awaits.
 */
function awaitedLater<T>(work: Promise<T>): Promise<T> {
  void Promise.allSettled([work]);
  return work;
}

export async function runModel(seed: number): Promise<ModelRun> {
  const random = seededRandom(seed, 'model');
  const members = seed % 10 === 0 ? ['a', 'b', 'c'] : ['a'];
  await using cluster = new SimulatedCluster({ members, world: { seed, wallMs: WALL_MS } });
  const { world } = cluster;
  const elapse = (ms: number) => new Promise<void>((resolve) => world.after(ms, resolve));
  const check = (holds: boolean, invariant: string, detail: unknown): void => {
    if (!holds) throw world.violated(invariant, JSON.stringify(detail), 'x');
  };

  const counts = { ...Object.fromEntries(PAIRS.map((pair) => [pair, 0])), calls: 0 } as ModelRun;
  const seen = new Set<Feature>();
  /** By feature of the background: when it was last at work. Infinite while it is. */
  const untilMs = new Map<Feature, number>();
  const shapes = random() < 0.5 ? SHAPES : SHAPES.toReversed();
  let serial = 0;
  const run: Run = {
    world,
    random,
    nowMs: () => WALL_MS + world.now,
    committed: new Set(),
    nextSerial: () => ++serial,
    shapesSince(fromMs) {
      const endMs = untilMs.get('replacement');
      if (endMs === undefined) return shapes.slice(0, 1);
      return endMs < fromMs ? shapes.slice(1) : shapes;
    },
    meet(own, fromMs) {
      const met = FEATURES.filter((each) => own.has(each) || (untilMs.get(each) ?? 0) >= fromMs);
      counts.calls += 1;
      for (const [position, first] of met.entries()) {
        seen.add(first);
        for (const second of met.slice(position + 1)) counts[`${first}+${second}`] += 1;
      }
    },
  };
  const during = async <T>(features: readonly Feature[], work: () => Promise<T>): Promise<T> => {
    for (const feature of features) {
      seen.add(feature);
      untilMs.set(feature, Number.POSITIVE_INFINITY);
    }
    const result = await work();
    for (const feature of features) untilMs.set(feature, run.nowMs());
    return result;
  };

  /** A call on a member that crashes never settles, so it is repeated after the restart. */
  async function onMember<T>(call: (member: MemberHandle) => Promise<T>): Promise<T> {
    const node = world.node<MemberHandle>('a');
    for (;;) {
      while (node.state !== 'running') await elapse(50);
      const crashed = new Promise<undefined>((resolve) =>
        crashListeners.push(() => resolve(undefined)),
      );
      const result = await Promise.race([call(node.handle).then((value) => ({ value })), crashed]);
      if (result) return result.value;
    }
  }
  const crashListeners: (() => void)[] = [];

  /** Each is shorter than the timeout of a call, so every call has a known outcome. */
  async function fail(): Promise<void> {
    const [member, lengthMs] = [drawOne(random, members), drawInteger(random, 50, 400)];
    const kind = drawOne(random, ['crash', 'pause', 'partition']);
    await during(['fault'], async () => {
      if (kind === 'crash') {
        world.crash(member);
        if (member === 'a') for (const listener of crashListeners.splice(0)) listener();
      } else if (kind === 'pause') world.pause(member);
      else world.partition([[member], [...members, 'x'].filter((id) => id !== member)]);
      await elapse(lengthMs);
      if (kind === 'crash') world.restart(member);
      else if (kind === 'pause') world.resume(member);
      else world.heal();
    });
  }

  const indexOf = (shape: Shape): StoreIndex => ({
    fields: ['owner', ...shape.map((field) => `items.${field}`)],
    scope: drawOne(random, ['local', 'global']),
  });
  const [shards, layout] = drawOne(random, LAYOUTS);
  const indexes = { by: indexOf(shapes[0]!), email: { fields: 'email', unique: true } };
  const client = await cluster.connect('x');
  const definition = { topology: 'raft', shards, changes: true, indexes } as const;
  const store = await cluster.run(client.store<Value>('s', definition, JSON_VALUES));
  const [main, other] = [new Caller(run, 'm', store), new Caller(run, 'n', store)];

  async function keepCalling(caller: Caller, until: Promise<unknown>): Promise<void> {
    let isOver = false;
    const over = awaitedLater(until.finally(() => (isOver = true)));
    while (!isOver) {
      await caller.callAtRandom();
      await Promise.race([over, elapse(drawOne(random, [10, 10, 60, 200]))]);
    }
    await over;
  }

  /** The build of `twins` meets two records with one code, unless this batch removes both in time. */
  async function deleteTwinsDuringTheBuild(): Promise<void> {
    const isAnnounced = (error: { code?: string }): boolean => error.code !== 'KV_UNSUPPORTED';
    while (!(await store.query('twins').then(() => true, isAnnounced))) await elapse(15);
    const twin = (key: string) => store.put(key, { code: 1 } as never);
    await twin('twin/a').catch((error) =>
      check(error.code === 'KV_DUPLICATE', 'a put succeeds', error.message),
    );
    await store.batch(['twin/a', 'twin/z'].map((key) => ({ type: 'delete', key })));
  }

  /** @param moves the change of the layout, if it is part of the same alteration */
  async function replaceIndexes(moves: StoreChanges | undefined): Promise<void> {
    const twins = { fields: 'code', unique: true, prefix: 'twin/' };
    const changes = { ...moves, indexes: { by: indexOf(shapes[1]!), twins } };
    await store.put('twin/z', { code: 1 } as never);
    const deleting = awaitedLater(deleteTwinsDuringTheBuild());
    await alter(moves ? ['replacement', 'resharding'] : ['replacement'], changes);
    await deleting;
  }

  function alter(features: readonly Feature[], changes: StoreChanges): Promise<void> {
    return during(features, async () => {
      const attempt = () => onMember((member) => member.stores.alter('s', changes));
      for (let attempts = 1; ; attempts += 1) {
        const refusal = await attempt().catch((error) => error);
        if (refusal === undefined) return;
        // The build has met the twins, or a member was down.
        check(
          refusal.code === 'CLUSTER_UNSAFE_CHANGE' && attempts < 20,
          'an alteration ends',
          refusal.message,
        );
        await elapse(300);
      }
    });
  }

  /** A cursor and a transaction that span the alteration must notice it. */
  async function straddle(altering: Promise<unknown>): Promise<void> {
    await other.firstPage();
    // The range is empty, so that only the write in between can change it.
    const query = { type: 'query', sku: 'z', limit: 100, reverse: false } as const;
    await other.transact([query, other.order('7')], async () => {
      await altering;
      await other.write([other.order('6', undefined, ['z'])]);
    });
    await other.nextPage();
  }

  async function checkFeed(of: Store, feed: ReturnType<typeof follow>): Promise<void> {
    const textOf = (entries: Iterable<readonly [string, unknown]>) =>
      JSON.stringify([...entries].sort());
    for (let tries = 0; ; tries += 1) {
      const stored = (await of.range()).entries.map(({ key, value }) => [key, value] as const);
      if (textOf(stored) === textOf(feed.copy)) break;
      check(tries < 100, 'the feed ends at the stored state', [stored, [...feed.copy]]);
      await Promise.race([feed.ended, elapse(50)]);
    }
    const refused = [...feed.serials].filter((each) => !run.committed.has(each));
    check(refused.length === 0, 'the feed has only committed writes', refused);
    await feed.stop();
  }

  async function checkIndexes(name: string): Promise<void> {
    const { problems } = await onMember((member) => member.stores.checkIndexes(name));
    check(problems.length === 0, 'every index equals its records', problems);
  }

  /** Sessions expire and begin during every run of a slow report. */
  async function readBesideExpiries(of: Store): Promise<void> {
    const session = (n: number) =>
      ({ type: 'put', key: `session/${n}`, value: n, ttlMs: 1 + EXPIRY_GAP_MS * n }) as const;
    await of.batch(Array.from({ length: 60 }, (_, n) => session(n)));
    const storedMs = run.nowMs();
    await elapse(EXPIRY_GAP_MS);
    const report = of.transaction(async (tx) => {
      const expired = (run.nowMs() - storedMs - 3) / EXPIRY_GAP_MS;
      const rows = await tx.range({ prefix: 'session/' });
      const stale = rows.filter(({ value }) => (value as number) < expired);
      check(stale.length === 0, 'a transaction reads no expired key', stale);
      await elapse(300);
      return tx.attempt;
    });
    let isOver = false;
    const over = report.finally(() => (isOver = true));
    for (let n = 100; !isOver; n += 1) {
      await Promise.race([over, of.put(`session/${n}`, n).then(() => elapse(100))]);
    }
    const runs = await over;
    check(runs <= MAX_RUNS_BESIDE_EXPIRIES, 'expiries do not starve a reader', runs);
  }

  async function scenario(): Promise<void> {
    await Promise.all([main.writeBatch(4), other.write([other.order('0'), other.order('1')])]);
    await main.increment();
    const feed = follow(store, random);
    // A new layout fails every transaction that has read a range, which would hide a phantom. So
    // some runs move the keys only after the transaction that spans the replacement has ended.
    const movesLater = random() < 0.25;
    const replacing = awaitedLater(replaceIndexes(movesLater ? undefined : layout));
    const straddling = movesLater || random() < 0.33 ? straddle(replacing) : undefined;
    const altering = movesLater ? straddling!.then(() => alter(['resharding'], layout)) : replacing;
    const failing = elapse(drawInteger(random, 0, 700)).then(fail);
    const disturbed = Promise.all([altering, failing]);
    const backingUp = async () => {
      await keepCalling(main, elapse(drawInteger(random, 50, 500)));
      // `main` waits meanwhile, so its model says what the backup must hold.
      const take = () => onMember((member) => collect(backupStores(member, { stores: ['s'] })));
      const backup = await during(['restore'], () => retried(take, elapse));
      const { states } = main.model;
      await keepCalling(main, disturbed);
      return { backup, states };
    };
    const others = straddling ?? keepCalling(other, disturbed);
    const [{ backup, states }] = await Promise.all([backingUp(), others, disturbed]);
    await Promise.all(
      [main, other].map((each) => each.readPlainly({ type: 'range', limit: 100, reverse: false })),
    );
    await Promise.all([checkFeed(store, feed), checkIndexes('s')]);

    const restored = { ...definition, shards: 1, indexes: { ...indexes, by: indexOf(shapes[1]!) } };
    const options = { read: () => backup, rename: { s: 'copy' }, definitions: { s: restored } };
    await onMember((member) => restoreStores(member, options));
    const copy = await client.store<Value>('copy', undefined, JSON_VALUES);
    main.moveTo(copy, states);
    const copyFeed = follow(copy, random);
    await during(['restore'], async () => {
      await main.readPlainly({ type: 'range', limit: 100, reverse: true });
      for (let calls = 0; calls < 5 || seen.size < FEATURES.length; calls += 1) {
        check(calls < 500, 'every run draws every feature', [...seen]);
        await main.callAtRandom();
      }
    });
    await Promise.all([checkFeed(copy, copyFeed), checkIndexes('copy')]);
    await readBesideExpiries(copy);
  }

  await cluster.run(scenario());
  return { ...counts, events: world.counts().events };
}

/** A consumer that keeps a copy of the store, and often resumes from its position. */
function follow(store: Store, random: () => number) {
  const copy = new Map<string, unknown>();
  const serials = new Set<number>();
  const stopping = new AbortController();
  const consume = async (): Promise<void> => {
    for (let after: string | undefined; !stopping.signal.aborted; ) {
      for await (const change of store.changes({ after, signal: stopping.signal })) {
        after = change.position;
        if (change.type === 'delete') copy.delete(change.key);
        if (change.type === 'put') {
          copy.set(change.key, change.value);
          const { serial } = change.value as Partial<Order>;
          if (serial !== undefined) serials.add(serial);
        }
        if (random() < 0.05) break;
      }
    }
  };
  const ended = consume().catch((error) => {
    if (!stopping.signal.aborted) throw error;
  });
  // `checkFeed` reports a failure.
  void Promise.allSettled([ended]);
  const stop = (): Promise<void> => {
    stopping.abort();
    return ended;
  };
  return { copy, serials, ended, stop };
}

/** A backup may fail during a fault or a cutover. */
async function retried<T>(
  call: () => Promise<T>,
  elapse: (ms: number) => Promise<void>,
): Promise<T> {
  for (let attempts = 1; ; attempts += 1) {
    try {
      return await call();
    } catch (error) {
      if (attempts === 10 || !/UNAVAILABLE/.test(Object(error).code)) throw error;
      await elapse(300);
    }
  }
}
