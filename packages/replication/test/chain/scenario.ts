/**
 * One seeded run of a chain: clients work on every node while nodes and the authority crash, lose
 * power, pause and are partitioned, clocks drift, and an operator removes nodes and wipes disks.
 *
 *  1. The history is linearizable, including final reads on every node, so no acknowledged write
 *     is lost. Calls that share a bookmark keep the session guarantees.
 *  2. After healing, every node rejoins unaided and accepts writes.
 *  3. Every watcher ends with the final state.
 *
 * A disk is wiped only while every node is a member, which `minNodes: 2` tolerates.
 */
import { Bookmark, type Kv, KvError, type Version } from '@ds/kv';
import {
  chaos,
  checkKv,
  drawFaults,
  drawOne,
  History,
  type KvInput,
  type KvOutput,
  recordKv,
  seededRandom,
  skewClocks,
  World,
} from '@ds/sim';
import { AUTHORITY, SimulatedChain } from './cluster.ts';

const CHAOS_MS = 2_000;
const KEYS = ['a', 'b', 'c', 'd'];
const MAX_DRIFT = 0.1;
const EXPECTED = ['KV_CONFLICT', 'KV_FENCED', 'KV_UNCERTAIN', 'KV_UNAVAILABLE'];
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export type ChainRun = Readonly<Record<string, number> & { events: number }>;

export async function runChain(seed: number): Promise<ChainRun> {
  const random = seededRandom(seed, 'configuration');
  const faults = drawFaults(seededRandom(seed, 'faults'));
  const network = {
    ...faults.network,
    loss: (faults.network.loss ?? 0) / 6,
    delay: { minMs: 0.2, meanMs: drawOne(random, [1, 3, 8]), maxMs: 60 },
    detect: { minMs: 20, meanMs: 100, maxMs: 400 },
  };
  const world = new World({ seed, network, maxEvents: 500_000 });
  const options = {
    maxClockDrift: MAX_DRIFT,
    timeoutMs: 600,
    leaseMs: drawOne(random, [300, 500]),
    // A timeout below the lease removes nodes that still serve reads.
    failureTimeoutMs: drawOne(random, [240, 400]),
    maxLogBytes: drawOne(random, [1_024, 2 ** 20]),
  };
  const ids = ['n1', 'n2', 'n3', 'n4'].slice(0, drawOne(random, [2, 3, 3, 3, 4]));
  const cluster = new SimulatedChain(world, ids, () => options, drawOne(random, [1, 5, 15]));
  try {
    const maxDriftPpm = MAX_DRIFT * 1e6;
    skewClocks(world, { maxOffsetMs: 1e11, maxDriftPpm });
    const clients = new Clients(cluster);
    await world.runFor(drawOne(random, [0, 200, 200]));
    const nemesis = chaos(world, {
      ...faults.chaos,
      crashEveryMs: drawOne(random, [700, 2_000, 8_000]),
      downMs: drawOne(random, [30, 500]),
      partitionEveryMs: drawOne(random, [1_000, 3_000]),
      partitionMs: 700,
      crashInDiskCall: 0,
      durationMs: CHAOS_MS,
      maxDriftPpm,
    });
    const pace = world.fork('pace');
    const endMs = world.now + CHAOS_MS;
    const counts = { wipes: 0, removals: 0 };
    const operate = (): void => {
      if (world.now >= endMs) return;
      world.after(40 * pace(), operate);
      const id = drawOne(pace, ids);
      if (!cluster.isRunning(id)) return;
      const draw = pace();
      if (draw < 0.01 && cluster.isSettled() && counts.removals + counts.wipes === 0) {
        counts.wipes += 1;
        cluster.replaceDisk(id);
      } else if (draw > 0.993 && ids.length > 2 && counts.removals + counts.wipes === 0) {
        counts.removals += 1;
        clients.track(cluster.node(id).removeNode(drawOne(pace, ids)));
      } else clients.step(id);
    };
    operate();
    // Random partitions seldom outlast both the failure timeout and the lease.
    if (random() < 0.3) {
      const isolated = drawOne(random, ids);
      const rest = [AUTHORITY, ...ids.filter((id) => id !== isolated)];
      world.after(400 * random(), () => world.partition([[isolated], rest]));
    }
    await world.runFor(CHAOS_MS);
    nemesis.stop();
    world.heal();
    world.configureNetwork({
      delay: { kind: 'constant', ms: 1 },
      loss: 0,
      duplicate: 0,
      reorder: 0,
      bytesPerMs: Number.POSITIVE_INFINITY,
    });
    // Calls in progress finish.
    await world.runFor(options.timeoutMs);
    await cluster.until(() => ids.every((id) => cluster.isRunning(id)), 'a node is down');
    if (counts.removals > 0) {
      const node = cluster.node(ids[0]!);
      // Messages delayed during the faults can still block the link to the authority.
      const hasAuthority = () => (node.status().error as KvError)?.code !== 'KV_UNAVAILABLE';
      await cluster.until(hasAuthority, 'the authority stays unreachable');
      await cluster.run(Promise.all(ids.map((id) => node.addNode(id))));
    }
    await cluster.settled();
    await clients.finish();
    const { events, crashes, partitions } = world.counts();
    const statuses = ids.map((id) => cluster.node(id).status());
    return {
      events,
      crashes,
      partitions,
      ...counts,
      ...clients.counts,
      reorderedChains: Number(`${statuses[0]!.nodes}` !== `${ids}`),
      dirtyReads: statuses.reduce((sum, { dirtyReads }) => sum + dirtyReads, 0),
    };
  } finally {
    await cluster.close();
  }
}

class Clients {
  readonly counts = { reads: 0, writes: 0, conflicts: 0, uncertain: 0 };
  readonly #cluster: SimulatedChain;
  readonly #random: () => number;
  readonly #history = new History<KvInput, KvOutput>();
  readonly #versions = new Map<string, Version>();
  readonly #watched = new Map<Kv, Map<string, string>>();
  readonly #bookmark = new Bookmark();
  #values = 0;
  #failure: unknown;

  constructor(cluster: SimulatedChain) {
    this.#cluster = cluster;
    this.#random = cluster.world.fork('clients');
  }

  step(id: string): void {
    const { counts } = this;
    const random = this.#random;
    const kv = this.#client(id);
    const key = drawOne(random, KEYS);
    const version = this.#versions.get(key);
    const value = `${++this.#values}`;
    const bookmark = random() < 0.3 ? this.#bookmark : undefined;
    const wrote = (version: Version): void => {
      counts.writes += 1;
      this.#versions.set(key, version);
      // A read on another node right after the acknowledgement is the likeliest to be stale.
      const other = drawOne(random, this.#cluster.ids);
      this.#cluster.world.after(0, () => {
        if (this.#cluster.isRunning(other)) this.track(this.#client(other).get(key));
      });
    };
    const read = () => (counts.reads += 1);
    const calls = [
      () => kv.put(key, value, { bookmark }).then(wrote),
      () => kv.put(key, value).then(wrote),
      () => kv.put(key, value, { if: version ? { version } : 'absent' }).then(wrote),
      () => kv.delete(key, { bookmark }),
      () => kv.get(key).then(read),
      () => kv.get(key, { bookmark }).then(read),
      () => kv.get(key, { fence: version ? [{ key, version }] : [] }).then(read),
      () => kv.get(key, { consistency: 'session', bookmark: this.#bookmark }),
      () => kv.range({ gte: key, lte: key }).then(read),
    ];
    this.track(drawOne<() => Promise<unknown>>(random, calls)());
  }

  track(call: Promise<unknown>): void {
    call.catch((error) => {
      if (error?.code === 'KV_CONFLICT') this.counts.conflicts += 1;
      if (error?.code === 'KV_UNCERTAIN') this.counts.uncertain += 1;
      const isExpected = error instanceof KvError && EXPECTED.includes(error.code);
      if (!isExpected) this.#failure ??= error;
    });
  }

  async finish(): Promise<void> {
    const cluster = this.#cluster;
    const { world, ids } = cluster;
    await cluster.run(Promise.all(ids.map((id) => this.#client(id).put(`last/${id}`, id))));
    await cluster.run(
      Promise.all(ids.flatMap((id) => KEYS.map((key) => this.#client(id).get(key)))),
    );
    if (this.#failure !== undefined) throw this.#failure;
    const { guarantees } = cluster.node(ids[0]!);
    const [violation] = checkKv(this.#history.operations, guarantees).violations;
    if (violation) throw world.violated(violation.kind, violation.message);
    await cluster.settled();
    const { entries } = await cluster.run(cluster.node(ids[0]!).range());
    const stored = `${entries.map(({ key, version }) => [decoder.decode(key), version])}`;
    const seenBy = (id: string): string => `${[...this.#watched.get(cluster.node(id))!].sort()}`;
    await cluster.until(() => ids.every((id) => seenBy(id) === stored), 'a watcher is wrong');
  }

  #client(id: string): Kv {
    const kv = this.#cluster.node(id);
    if (!this.#watched.has(kv)) this.track(this.#watch(kv));
    return recordKv(kv, this.#history);
  }

  async #watch(kv: Kv): Promise<void> {
    const seen = new Map<string, string>();
    this.#watched.set(kv, seen);
    for await (const change of kv.watch('')) {
      if (change.type === 'reset') seen.clear();
      if (change.type === 'put') seen.set(decoder.decode(change.key), change.version);
      if (change.type === 'delete') seen.delete(decoder.decode(change.key));
    }
  }
}
