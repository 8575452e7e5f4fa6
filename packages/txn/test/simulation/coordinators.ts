/**
 * Three coordinators with two clients each, over any sharded `Kv`. A coordinator crashes or stalls
 * before, during or after a randomly chosen call. one-store.ts lists the invariants.
 */
import assert from 'node:assert/strict';
import { sleep } from '@ds/clock';
import { type Entry, type Kv, scan } from '@ds/kv';
import { drawOne, type NodeEnvironment, skewClocks, type World } from '@ds/sim';
import { type DistributedTransactions, openTransactions } from '../../src/index.ts';
import { ACROSS_SHARDS, type Attempt } from './ledger.ts';
import type { Run } from './one-store.ts';
import { type Client, SIMULATED, TOKEN_KEYS, Workload } from './workload.ts';

export const COORDINATORS: readonly string[] = ['a', 'b', 'c'];
const TRANSIENT = /^(TXN|KV)_(CONFLICT|TIMEOUT|UNAVAILABLE|UNCERTAIN)$/;

/** A coordinator that runs the previous release. */
export interface Released {
  readonly node: string;
  readonly open: typeof openTransactions;
}

export interface Topology {
  readonly released?: Released | undefined;
  /** The typical duration of a call. */
  readonly stepMs: number;
  readonly timeoutMs: number;
  readonly transactions: number;
  /** The probability that a write is accompanied by a fault of its coordinator. */
  readonly faultShare: number;
  /** Starts the node's share of the store, on every boot. */
  connect(environment: NodeEnvironment): Promise<Kv>;
  startFaults(): void;
  /** Resolves when no fault is in effect and no request is in flight. */
  heal(): Promise<void>;
}

interface Coordinator {
  readonly kv: Kv;
  readonly db: DistributedTransactions<'text'>;
}

/** Repeats `call` while it fails for a reason that passes. */
export async function persist<T>(
  { clock }: Pick<NodeEnvironment, 'clock'>,
  call: () => Promise<T>,
): Promise<T> {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!TRANSIENT.test(Object(error).code)) throw error;
      await sleep(clock, 10);
    }
  }
}

export async function runCoordinators(world: World, topology: Topology): Promise<Run> {
  const { stepMs, timeoutMs, released } = topology;
  const random = world.fork('coordinators');
  const workload = new Workload(random, stepMs);
  const uncertain: { id: string; attempt: Attempt }[] = [];
  const recovers = random() < 0.3;
  const working = new Set<string>();
  let phase = 'load' as 'load' | 'work' | 'check';
  let started = 0;
  let mayForget = false;

  async function resolve(
    db: DistributedTransactions<'text'>,
    { id, attempt }: (typeof uncertain)[0],
  ) {
    // Once `recover` has deleted records of its age, the truthful answer is "unknown".
    const outcome = await db.resolve(id).catch((error) => {
      if (error.code !== 'TXN_UNCERTAIN' || !mayForget) throw error;
      workload.count('resolved.forgotten');
    });
    if (outcome === undefined) return;
    const known = attempt.outcome;
    assert(known === 'unknown' || known === outcome, `${id} was ${known} and is now ${outcome}`);
    attempt.outcome = outcome;
    workload.count(`resolved.${outcome}`);
  }

  async function work(client: Client & Coordinator): Promise<void> {
    const { db, clock, random } = client;
    while (phase === 'load') await sleep(clock, 5 * stepMs);
    while (started < topology.transactions && client.isAlive()) {
      started += 1;
      const failure = await workload.transact(client, 'serializable');
      if (failure) {
        const { error, attempt } = failure;
        if (!/^TXN_(CONFLICT|TIMEOUT|UNAVAILABLE|UNCERTAIN)$/.test(error.code!)) throw error;
        if (error.code === 'TXN_UNCERTAIN') uncertain.push({ id: error.id!, attempt: attempt! });
      }
      // An early `resolve` races with the writes that are still in flight.
      const latest = uncertain.at(-1);
      if (latest && random() < (failure ? 0.7 : 0.1)) {
        await persist(client, () => resolve(db, latest));
      }
      if (recovers && random() < 0.08) {
        mayForget = true;
        await persist(client, () => db.recover({ retentionMs: 0 }));
        workload.count('recoveries');
      }
      await sleep(clock, 8 * stepMs * random());
    }
  }

  /** Runs before each write of a coordinator, and returns whether the write is sent. */
  function injectFault(id: string): boolean {
    if (phase !== 'work' || random() >= topology.faultShare) return true;
    const kind = drawOne(random, ['crashBefore', 'crashDuring', 'crashDuring', 'stall'] as const);
    workload.count(`faults.${kind}`);
    const { boot } = world.node(id);
    world.after(kind === 'crashBefore' ? 0 : 2 * stepMs * random(), () => {
      if (world.node(id).boot !== boot || world.node(id).state !== 'running') return;
      if (kind === 'stall') world.pause(id);
      else world.crash(id);
      const forMs = timeoutMs * random() * (kind === 'stall' ? 2 : 0.5);
      world.after(forMs, () => (kind === 'stall' ? world.resume(id) : world.restart(id)));
    });
    return kind !== 'crashBefore';
  }

  const nodes = COORDINATORS.map((id) =>
    world.addNode(id, async (environment): Promise<Coordinator & NodeEnvironment> => {
      const { clock, random, boot } = environment;
      const isAlive = (): boolean => world.node(id).boot === boot && !!world.node(id).life;
      working.add(id);
      const kv = await topology.connect(environment);
      const faulty = beforeWrites(kv, () => injectFault(id));
      const isReleased = id === released?.node;
      const db = await persist(environment, () =>
        (isReleased ? released.open : openTransactions)({
          kv: faulty,
          clock,
          random,
          timeoutMs,
          recoveryMs: timeoutMs / 4,
          ...SIMULATED,
        }),
      );
      const clients = [1, 2].map(() => work({ db, kv, clock, random, isAlive }));
      void Promise.all(clients).then(() => isAlive() && working.delete(id));
      return { ...environment, kv, db };
    }),
  );
  const current = nodes.filter((_, i) => COORDINATORS[i] !== released?.node);
  skewClocks(world, { maxOffsetMs: drawOne(random, [0, 1e3, 1e11]), maxDriftPpm: 50_000 });
  const until = async (property: string, holds: () => boolean): Promise<void> => {
    if (await world.reaches(holds, { withinMs: 200 * timeoutMs })) return;
    throw world.violated(property, `${started} transactions were started`);
  };
  const isUp = (): boolean => nodes.every(({ state }) => state === 'running');
  const run = async <T>(
    call: (coordinator: Coordinator) => Promise<T>,
    { handle } = drawOne(random, current),
  ): Promise<T> => {
    let isSettled = false;
    const result = persist(handle, () => call(handle));
    const settle = () => (isSettled = true);
    result.then(settle, settle);
    await until('progress without faults', () => isSettled);
    return result;
  };

  await until('the coordinators start', isUp);
  await run(({ db }) => workload.load(db));
  phase = 'work';
  topology.startFaults();
  await until('every transaction ends', () => started >= topology.transactions);
  phase = 'check';
  await topology.heal();
  await until('every transaction ends', () => isUp() && working.size === 0);
  const final = await run(({ db }) => workload.readAll(db, 'serializable'));
  for (const each of uncertain) await run(({ db }) => resolve(db, each));
  await world.runFor(timeoutMs);
  // A record expires by the clock of the process that recovers, so the latest clock must do it.
  mayForget = true;
  for (const candidates of released ? [current, nodes] : [nodes]) {
    const latest = candidates.reduce((a, b) =>
      a.handle.clock.now() > b.handle.clock.now() ? a : b,
    );
    await run(({ db }) => db.recover({ retentionMs: 0 }), latest);
  }
  await run(async ({ kv }) => {
    const keys = [...workload.keys, ...TOKEN_KEYS];
    for await (const entry of scan(kv)) assertNothingLeft([entry], keys);
  });
  for (const each of uncertain) await run(({ db }) => resolve(db, each));
  workload.ledger.check(final, ACROSS_SHARDS);
  return { events: world.counts().events, ...workload.counts };
}

/** Allows plain values of `keys`, and the reserved keys that are permanent. */
export function assertNothingLeft(entries: Iterable<Entry>, keys: readonly string[]): void {
  for (const { key, value } of entries) {
    const [name, text] = [String.fromCharCode(...key), String.fromCharCode(...value)];
    if (/^.txn\/(@\d+\/)?horizon$/.test(name)) continue;
    // The claims of a dead process stay until another writer has watched them for `recoveryMs`.
    if (name === '\0txn/queue') continue;
    const isPlain = /^[ -~]*$/.test(text) && (keys.includes(name) || name === '\0txn/deletions');
    assert(isPlain, `left behind: ${JSON.stringify(name)} = ${JSON.stringify(text)}`);
  }
}

/** Asks `isSent` before each write. A write that is not sent never settles. */
export function beforeWrites(kv: Kv, isSent: () => boolean): Kv {
  return new Proxy(kv, {
    get(target, name: keyof Kv) {
      const member: unknown = target[name];
      if (typeof member !== 'function') return member;
      if (name !== 'put' && name !== 'delete' && name !== 'batch') return member.bind(target);
      return (...args: unknown[]) =>
        isSent() ? member.apply(target, args) : new Promise(() => {});
    },
  });
}
