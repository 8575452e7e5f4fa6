/**
 * One seeded run of nodes that read through a cluster cache and write to a shared database.
 * Messages are lost, duplicated and delayed; nodes crash, pause and suspend; clocks drift and jump;
 * and keys change owners. Every read must see all writes whose invalidation was confirmed before
 * the read started.
 */
import { type Clock, sleep } from '@ds/clock';
import { HashRing } from '@ds/hashring';
import {
  chaos,
  drawFaults,
  type NodeEnvironment,
  type Schedule,
  seededRandom,
  skewClocks,
  World,
} from '@ds/sim';
import { CacheError, ClusterCache } from '../../src/cluster.ts';

const NODES = ['a', 'b', 'c', 'd'];
const KEYS = ['x1', 'x2', 'y1', 'y2'];
const CHAOS_MS = 6_000;
const CATCH_UP_MS = 60_000;
const LEASE_MS = 300;
const VIEW_LAG_MS = 200;

export interface ClusterRun {
  readonly reads: number;
  readonly hits: number;
  readonly loads: number;
  readonly loadsAlone: number;
  readonly deletions: number;
  readonly unconfirmed: number;
  readonly views: number;
  readonly crashes: number;
  readonly partitions: number;
  readonly sleeps: number;
  readonly lost: number;
  readonly duplicated: number;
  readonly events: number;
}

export interface ClusterRunOptions {
  /** Plants a bug in each node's clock. */
  readonly wrapClock?: ((clock: Clock) => Clock) | undefined;
  /** Forces suspends or view changes in every run. With `'lapses'`, nodes also lose their views. */
  readonly always?: 'sleeps' | 'changes' | 'lapses' | undefined;
  /** Receives the event count, even if the run fails. */
  readonly onEnd?: (events: number) => void;
}

/** The oracle: the database state and the confirmed invalidations. */
class Oracle {
  readonly #written = new Map<string, number>();
  readonly #confirmed = new Map<string, number>();
  #version = 0;

  write(key: string): number {
    this.#version += 1;
    this.#written.set(key, this.#version);
    return this.#version;
  }

  read(key: string): number {
    return this.#written.get(key) ?? 0;
  }

  confirm(key: string, version: number): void {
    this.#confirmed.set(key, Math.max(version, this.confirmed(key)));
  }

  /** The oldest value that a read starting now may return. */
  confirmed(key: string): number {
    return this.#confirmed.get(key) ?? 0;
  }
}

/** The sequence of views, which each node learns with a delay. */
class Views {
  /** The nodes that do not know the view at present. */
  readonly lapsed = new Set<string>();
  readonly #world: World;
  readonly #random: () => number;
  readonly #views: { readonly ring: HashRing; readonly knownAtMs: Map<string, number> }[] = [];

  constructor(world: World) {
    this.#world = world;
    this.#random = world.fork('views');
    this.decide(NODES.slice(0, 3));
  }

  get count(): number {
    return this.#views.length;
  }

  decide(nodes: readonly string[]): void {
    // Epochs increase, sometimes with gaps.
    const epoch = (this.#views.at(-1)?.ring.epoch ?? 0) + (this.#random() < 0.8 ? 1 : 3);
    const isFirst = this.#views.length === 0;
    // Use only minimal or near-maximal lag, because the extremes find the most bugs.
    const lag = (): number => (this.#random() < 0.5 || isFirst ? 0 : VIEW_LAG_MS * 0.9);
    const knownAtMs = new Map(NODES.map((node) => [node, this.#world.now + lag()]));
    this.#views.push({ ring: new HashRing({ epoch, nodes }), knownAtMs });
  }

  at(node: string): HashRing | undefined {
    if (this.lapsed.has(node)) return undefined;
    return this.#views.findLast(({ knownAtMs }) => knownAtMs.get(node)! <= this.#world.now)!.ring;
  }
}

interface Counts {
  reads: number;
  deletions: number;
  unconfirmed: number;
  hits: number;
  loads: number;
  loadsAlone: number;
  sleeps: number;
}

export async function runCluster(
  seed: number,
  schedule?: Schedule<World>,
  { wrapClock = (clock) => clock, always, onEnd }: ClusterRunOptions = {},
): Promise<ClusterRun> {
  const faults = drawFaults(seededRandom(seed, 'faults'));
  const draw = seededRandom(seed, 'sizes');
  const maxClockDrift = draw() * 0.2;
  const maxEntries = draw() < 0.3 ? 2 : KEYS.length;
  const maxTrackedKeys = draw() < 0.3 ? 1 : KEYS.length;
  const maxDriftPpm = maxClockDrift * 0.99e6;
  const world = new World({ seed, schedule, network: faults.network });
  const oracle = new Oracle();
  const views = new Views(world);
  const zero = { reads: 0, deletions: 0, unconfirmed: 0, hits: 0, loads: 0, loadsAlone: 0 };
  const counts: Counts = { ...zero, sleeps: 0 };
  const open = (environment: NodeEnvironment): Client => {
    const { self, clock, transport, random } = environment;
    const cache = new ClusterCache<number>({
      transport,
      clock: wrapClock(clock),
      random,
      leaseMs: LEASE_MS,
      viewLagMs: VIEW_LAG_MS,
      maxClockDrift,
      maxTrackedKeys,
      maxEntries,
      loadTimeoutMs: 2_000,
      // Pauses and partitions cause reports, which problems.test.ts checks.
      onProblem() {},
      view: () => views.at(self),
    });
    const client = new Client({ world, oracle, counts, cache, environment });
    void client.run();
    return client;
  };
  for (const id of NODES) world.addNode(id, open);
  skewClocks(world, faults.clocks);
  for (const { clock } of world.nodes) clock.setDrift(draw() < 0.5 ? maxDriftPpm : -maxDriftPpm);
  const chance = world.fork('scenario');
  // A wall clock that is set back during a suspend hides it undetectably, so the two faults are not
  // combined.
  const sleeps = chance() < 0.4 || always === 'sleeps';
  const weather = { ...faults.chaos, ...(sleeps && { clockEveryMs: Number.POSITIVE_INFINITY }) };
  const storm = chaos(world, {
    ...weather,
    nodes: NODES,
    maxDown: 2,
    partitionMs: 3 * LEASE_MS,
    maxDriftPpm,
  });
  if (sleeps) putToSleep(world, counts);
  if (chance() < 0.5 || always === 'changes' || always === 'lapses') changeViews(world, views);
  if (always === 'lapses') lapseViews(world, views);
  try {
    await world.runFor(CHAOS_MS);
    storm.stop();
    world.configureNetwork({ delay: { kind: 'constant', ms: 1 }, bytesPerMs: Infinity });
    await settle(world, oracle);
    for (const { handle } of world.nodes) (handle as Client).count();
    const { crashes, partitions, events, lost, duplicated } = world.counts();
    return { ...counts, views: views.count, crashes, partitions, events, lost, duplicated };
  } finally {
    onEnd?.(world.counts().events);
    await world.close().catch(() => {});
  }
}

function putToSleep(world: World, counts: Counts): void {
  const random = world.fork('sleeps');
  const next = (): void => {
    world.after(1_500 * random(), () => {
      const id = NODES[Math.floor(random() * NODES.length)]!;
      const ms = 3 * LEASE_MS * random();
      if (world.now > CHAOS_MS - 1_000) return;
      if (world.node(id).state === 'running') {
        world.suspend(id);
        counts.sleeps += 1;
        world.after(ms, () => world.resume(id));
      }
      next();
    });
  };
  next();
}

/** Takes the view from one node after another, for a moment or for several changes of the view. */
function lapseViews(world: World, views: Views): void {
  const random = world.fork('lapses');
  const next = (): void => {
    views.lapsed.clear();
    if (world.now > CHAOS_MS) return;
    views.lapsed.add(NODES[Math.floor(random() * NODES.length)]!);
    world.after(10 * LEASE_MS * random() ** 2, next);
  };
  next();
}

function changeViews(world: World, views: Views): void {
  const random = world.fork('changes');
  const next = (): void => {
    world.after(500 * random(), () => {
      if (world.now > CHAOS_MS) return;
      const nodes = NODES.filter(() => random() < 0.7);
      views.decide(nodes.length > 0 ? nodes : NODES);
      next();
    });
  };
  next();
}

/** After the faults end, every deletion must be confirmed and every node must be current. */
async function settle(world: World, oracle: Oracle): Promise<void> {
  for (const { handle } of world.nodes) (handle as Client).stopWriting();
  await world.runFor(3_000);
  const clients = world.nodes.map(({ handle }) => handle as Client);
  const isConfirmed = (): boolean =>
    KEYS.every((key) => oracle.confirmed(key) === oracle.read(key));
  // A slow node first processes its backlog.
  do await finish(world, clients[0]!.writeAll());
  while (!isConfirmed() && world.now < CATCH_UP_MS);
  await finish(world, Promise.all(clients.map((client) => client.readAll())));
  for (const key of KEYS) {
    if (oracle.confirmed(key) !== oracle.read(key)) {
      throw world.violated('in calm, deletions are confirmed', key);
    }
  }
}

interface ClientOptions {
  readonly world: World;
  readonly oracle: Oracle;
  readonly counts: Counts;
  readonly cache: ClusterCache<number>;
  readonly environment: NodeEnvironment;
}

/** A node's workload: callers that read, write and delete. */
class Client {
  readonly #options: ClientOptions;
  #writes = true;
  #isOpen = true;

  constructor(options: ClientOptions) {
    this.#options = options;
  }

  async run(): Promise<void> {
    const { environment, world } = this.#options;
    const { random, clock, self } = environment;
    const paceMs = 5 + 60 * random();
    for (let n = 0; this.#isOpen; n += 1) {
      await sleep(clock, 2 * paceMs * random());
      const [what, which] = [random(), random()];
      if (!this.#isOpen) return;
      for (const key of KEYS) this.#look(key);
      if (!world.takes(`operation ${self} ${environment.boot} ${n}`)) continue;
      void this.#operate(what, KEYS[Math.floor(which * KEYS.length)]!);
    }
  }

  stopWriting(): void {
    this.#writes = false;
  }

  writeAll(): Promise<unknown> {
    return Promise.all(KEYS.map((key) => this.#write([key], 'key')));
  }

  readAll(): Promise<unknown> {
    return Promise.all(KEYS.map((key) => this.#read(key)));
  }

  count(): void {
    const { counts, cache } = this.#options;
    const { hits, loads, loadsAlone } = cache.status();
    counts.hits += hits;
    counts.loads += loads;
    counts.loadsAlone += loadsAlone;
  }

  stop(): Promise<void> {
    this.#isOpen = false;
    return this.#options.cache.close();
  }

  async #operate(what: number, key: string): Promise<void> {
    if (what < 0.75 || !this.#writes) await this.#read(key);
    else if (what < 0.9) await this.#write([key], 'key');
    else if (what < 0.94) await this.#update(key);
    else if (what < 0.97) await this.#write(withPrefix(key[0]!), 'prefix');
    else await this.#write(withPrefix(key[0]!), 'tag');
  }

  #look(key: string): void {
    const { cache, oracle } = this.#options;
    const value = cache.get(key);
    if (value !== undefined) this.#judge(key, value, oracle.confirmed(key), 'get');
  }

  async #read(key: string): Promise<void> {
    const { cache, oracle } = this.#options;
    const expected = oracle.confirmed(key);
    try {
      const load = (): Promise<number> => this.#load(key);
      this.#judge(key, await cache.fetch(key, load, { tags: [key[0]!] }), expected, 'fetch');
    } catch (error) {
      if (!isExpected(error)) throw error;
    }
  }

  async #load(key: string): Promise<number> {
    const { oracle, environment } = this.#options;
    const { clock, random } = environment;
    await sleep(clock, 20 * random() ** 2);
    const value = oracle.read(key);
    await sleep(clock, random() < 0.2 ? 4 * LEASE_MS * random() : 10 * random());
    if (random() < 0.05) throw new Error('the database is busy');
    return value;
  }

  async #write(keys: readonly string[], by: 'key' | 'prefix' | 'tag'): Promise<void> {
    const { cache, oracle, counts } = this.#options;
    const versions = keys.map((key) => oracle.write(key));
    counts.deletions += 1;
    try {
      if (by === 'key') await cache.delete(keys[0]!);
      else if (by === 'prefix') await cache.deletePrefix(keys[0]![0]!);
      else await cache.deleteTag(keys[0]![0]!);
    } catch (error) {
      if (!isExpected(error)) throw error;
      counts.unconfirmed += 1;
      return;
    }
    for (const [i, key] of keys.entries()) oracle.confirm(key, versions[i]!);
  }

  async #update(key: string): Promise<void> {
    const { cache, oracle, counts } = this.#options;
    const version = oracle.write(key);
    counts.deletions += 1;
    try {
      const value = await cache.update(key, () => this.#load(key), { tags: [key[0]!] });
      this.#judge(key, value, version, 'update');
      oracle.confirm(key, version);
    } catch (error) {
      if (!isExpected(error)) throw error;
      counts.unconfirmed += 1;
    }
  }

  #judge(key: string, value: number, expected: number, how: string): void {
    const { world, environment, counts } = this.#options;
    counts.reads += 1;
    if (value >= expected) return;
    const what = `${how} of ${key} gave ${value}, and ${expected} was confirmed before`;
    throw world.violated(
      'nothing older than a confirmed deletion is served',
      what,
      environment.self,
    );
  }
}

function withPrefix(prefix: string): readonly string[] {
  return KEYS.filter((key) => key.startsWith(prefix));
}

function isExpected(error: unknown): boolean {
  return error instanceof CacheError || String(error).includes('the database is busy');
}

/** Advances time until `work` settles, and rethrows its error. */
async function finish(world: World, work: Promise<unknown>): Promise<void> {
  let done = false;
  const end = (): void => {
    done = true;
  };
  work.then(end, end);
  await world.runUntil(() => done, { withinMs: 20_000 });
  await work;
}
