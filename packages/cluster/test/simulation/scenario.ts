/**
 * One seeded life of a job that moves between the members of a cluster and a client, through
 * crashes, partitions, pauses, lost messages and clocks that run apart.
 *
 * Each of them is a candidate for the same job. Whoever has it notes each run under its lock. It is
 * judged by what was accepted:
 *  1. An earlier holder never writes after a later one.
 *  2. Nobody begins while another may still work: while its `held.signal` says so.
 *  3. Whoever reads sees what was written before, and a watcher is told the newest value.
 *  4. When the faults are over and the holder dies, another one begins within the stated time; when
 *     it closes, at once.
 */
import { sleep } from '@ds/clock';
import { chaos, drawFaults, type NodeEnvironment, seededRandom, skewClocks, World } from '@ds/sim';
import type { ClusterClient, LockHandle } from '../../src/index.ts';
import type { ClusterMember } from '../../src/member.ts';
import { connectSimulated, endWorld, MEMBERS, openSimulated } from '../simulated-member.ts';

const CLIENT = 'client';
const CHAOS_MS = 5_000;
/** Long enough for an election and for whoever came back, whatever the network is like. */
const SETTLES_WITHIN_MS = 30_000;
/** What is stated: the lease, the second that every lease is given, and an election. */
const MOVES_AFTER_LEASE_MS = 3_000;
const CLOSES_WITHIN_MS = 1_000;

export interface ClusterRun {
  readonly runs: number;
  readonly holders: number;
  readonly lateWrites: number;
  readonly crashes: number;
  readonly pauses: number;
  readonly partitions: number;
  /** How long the job stood still when its holder died, without the lease. */
  readonly movedAfterLeaseMs: number;
  readonly events: number;
}

export async function runCluster(seed: number, Member?: typeof ClusterMember): Promise<ClusterRun> {
  return new Life(seed, Member).run();
}

class Life {
  readonly #world: World;
  readonly #faults: ReturnType<typeof drawFaults>;
  readonly #leaseMs: number;
  /** What was accepted. */
  readonly #writes: { readonly version: number; readonly token: number }[] = [];
  readonly #working = new Map<string, LockHandle>();
  readonly #tokens = new Set<number>();
  /** The newest version that the watcher was told, and the newest that was written. */
  #watched = 0;
  #newest = 0;
  #lateWrites = 0;
  #violation: Error | undefined;

  constructor(seed: number, Member?: typeof ClusterMember) {
    const random = seededRandom(seed, 'faults');
    this.#faults = drawFaults(random);
    const { network, disk, clocks } = this.#faults;
    // Mostly shorter than in the product: what takes less time costs less.
    const leaseMs = random() < 0.1 ? 5_000 : 1_000;
    this.#leaseMs = leaseMs;
    this.#world = new World({ seed, network, disk });
    for (const id of MEMBERS) {
      this.#world.addNode(id, async (environment) => {
        const cluster = await openSimulated(environment, { leaseMs }, Member);
        return this.#takePart(cluster, environment);
      });
    }
    this.#world.addNode(CLIENT, (environment) => {
      const client = connectSimulated(environment, leaseMs);
      this.#go(this.#watch(client));
      return this.#takePart(client, environment);
    });
    // Beyond what clocks do: the stated bound is a fifth.
    skewClocks(this.#world, { ...clocks, maxDriftPpm: 50 * clocks.maxDriftPpm });
  }

  async run(): Promise<ClusterRun> {
    const world = this.#world;
    try {
      const pace = { crashEveryMs: 1_500, partitionEveryMs: 2_000, partitionMs: 1_500 };
      const pauses = { pauseEveryMs: 3_000, pauseMs: 2_000, downMs: 400 };
      const nodes = [...MEMBERS, CLIENT];
      chaos(world, { ...this.#faults.chaos, ...pace, ...pauses, nodes, durationMs: CHAOS_MS });
      await world.runFor(CHAOS_MS);
      const { crashes, pauses: paused, partitions } = world.counts();
      await this.#awaitProgress('nobody does the job after the faults', SETTLES_WITHIN_MS);
      const movedAfterLeaseMs = await this.#moves();
      this.#judge();
      return {
        runs: this.#writes.length,
        holders: this.#tokens.size,
        lateWrites: this.#lateWrites,
        ...{ crashes, pauses: paused, partitions, movedAfterLeaseMs },
        events: world.counts().events,
      };
    } catch (error) {
      // What is wrong first is what matters.
      throw this.#violation ?? error;
    } finally {
      await endWorld(world);
    }
  }

  #takePart(cluster: ClusterClient, environment: NodeEnvironment): { stop(): Promise<void> } {
    this.#working.delete(cluster.self);
    this.#go(cluster.lead('cron', (held) => this.#work(cluster, held, environment)));
    return { stop: () => cluster.close() };
  }

  /** What ends with its cluster ends well. */
  #go(work: Promise<void>): void {
    work.catch((error) => {
      if (codeOf(error) !== 'CLUSTER_CLOSED') throw error;
    });
  }

  async #work(
    cluster: ClusterClient,
    held: LockHandle,
    { clock, random }: NodeEnvironment,
  ): Promise<void> {
    const { self } = cluster;
    for (const [other, { signal }] of this.#working) {
      if (other === self || signal.aborted) continue;
      const text = `${self} begins while ${other} may still work`;
      this.#violated('one at a time', text, self);
    }
    this.#working.set(self, held);
    this.#tokens.add(held.token);
    try {
      await this.#read(cluster);
      // It goes on for a while after it was told to stop, as programs do.
      for (let extra = 0; extra < 10; ) {
        if (held.signal.aborted) extra += 1;
        const version = await cluster.put('last-run', held.token, { fence: held });
        this.#writes.push({ version, token: held.token });
        this.#newest = Math.max(this.#newest, version);
        await sleep(clock, 100 + random() * 400);
      }
    } catch (error) {
      if (codeOf(error) === 'CLUSTER_LOCK_LOST') this.#lateWrites += 1;
      throw error;
    } finally {
      if (this.#working.get(self) === held) this.#working.delete(self);
    }
  }

  /** Kept, since work that throws is told that it lost its lock, if it has. */
  #violated(property: string, text: string, node: string): void {
    this.#violation ??= this.#world.violated(property, text, node);
  }

  async #read(cluster: ClusterClient): Promise<void> {
    const before = this.#newest;
    const version = (await cluster.entry('last-run'))?.version ?? 0;
    if (version >= before) return;
    const text = `${cluster.self} reads version ${version} after ${before} was written`;
    this.#violated('newest value', text, cluster.self);
  }

  async #watch(client: ClusterClient): Promise<void> {
    this.#watched = 0;
    for await (const { version } of client.watch('last')) {
      if (version <= this.#watched) {
        const text = `a watcher is told version ${version} after ${this.#watched}`;
        this.#violated('watch', text, client.self);
      }
      this.#watched = version;
    }
  }

  /** Waits until somebody notes a run, and the watcher has heard of one. Returns how long it took. */
  async #awaitProgress(otherwise: string, withinMs: number): Promise<number> {
    const world = this.#world;
    const [beganMs, { length }, newest] = [world.now, this.#writes, this.#newest];
    const isDone = await world.reaches(() => this.#writes.length > length, { withinMs });
    if (!isDone) throw world.stalled(otherwise);
    const tookMs = world.now - beganMs;
    if (world.node(CLIENT).state !== 'running') return tookMs;
    const isTold = await world.reaches(() => this.#watched > newest, { withinMs: 10_000 });
    if (!isTold) throw world.stalled('a watcher is not told of what is new');
    return tookMs;
  }

  /** On a sound network the holder dies, comes back, and the next one closes. */
  async #moves(): Promise<number> {
    const world = this.#world;
    world.configureNetwork({
      loss: 0,
      duplicate: 0,
      reorder: 0,
      delay: { kind: 'constant', ms: 1 },
    });
    await world.runFor(300);
    const dead = await this.#holder();
    this.#working.delete(dead);
    world.crash(dead);
    const withinMs = this.#leaseMs + MOVES_AFTER_LEASE_MS;
    const tookMs = await this.#awaitProgress(
      `the job of ${dead}, who is dead, stands still`,
      withinMs,
    );
    world.restart(dead);
    await world.runFor(200);
    const leaving = await this.#holder();
    await world.stop(leaving);
    await this.#awaitProgress(
      `the job of ${leaving}, who has left, stands still`,
      CLOSES_WITHIN_MS,
    );
    return Math.max(0, tookMs - this.#leaseMs);
  }

  /** Who has the job; the faults may have cost somebody his lease just now. */
  async #holder(): Promise<string> {
    const held = (): string | undefined =>
      [...this.#working].find(([, { signal }]) => !signal.aborted)?.[0];
    const withinMs = this.#leaseMs + MOVES_AFTER_LEASE_MS;
    await this.#world.reaches(() => held() !== undefined, { withinMs });
    const holder = held();
    if (holder === undefined) throw this.#world.stalled('nobody has the job on a sound network');
    return holder;
  }

  #judge(): void {
    if (this.#violation) throw this.#violation;
    let newest = 0;
    for (const { version, token } of [...this.#writes].sort((a, b) => a.version - b.version)) {
      if (token < newest) {
        const text = `version ${version} was written under token ${token}, after one of ${newest}`;
        throw this.#world.violated('fencing', text);
      }
      newest = token;
    }
  }
}

function codeOf(error: unknown): string | undefined {
  return (error as { code?: string }).code;
}
