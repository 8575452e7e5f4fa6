/**
 * One seeded run of a job that fails over between three members and a client, under crashes,
 * partitions, pauses, message loss and clock drift.
 *
 * All four are candidates for the job. The holder records each run with a fenced write. It checks:
 *  1. An earlier holder never writes after a later one.
 *  2. No process starts while another's `held.signal` is still unaborted.
 *  3. Reads see all earlier writes, and a watcher receives the latest value.
 *  4. After the faults, the job fails over within the documented time when its holder dies, and
 *     immediately when it closes.
 */
import { sleep } from '@ds/clock';
import { chaos, drawFaults, type NodeEnvironment, seededRandom, skewClocks, World } from '@ds/sim';
import type { ClusterHandle, LockHandle } from '../../src/index.ts';
import { connectSimulated, endWorld, MEMBERS, openSimulated } from '../simulated-member.ts';

const CLIENT = 'client';
const CHAOS_MS = 5_000;
/** Long enough for an election and for catch-up on any simulated network. */
const SETTLES_WITHIN_MS = 30_000;
/** The documented bound beyond the lease TTL: one second of grace, plus an election. */
const MOVES_AFTER_LEASE_MS = 3_000;
const CLOSES_WITHIN_MS = 1_000;

export interface ClusterRun {
  readonly runs: number;
  readonly holders: number;
  readonly lateWrites: number;
  readonly crashes: number;
  readonly pauses: number;
  readonly partitions: number;
  /** Failover time after the holder's death, minus the lease TTL. */
  readonly movedAfterLeaseMs: number;
  readonly events: number;
}

export async function runCluster(seed: number): Promise<ClusterRun> {
  return new Life(seed).run();
}

class Life {
  readonly #world: World;
  readonly #faults: ReturnType<typeof drawFaults>;
  readonly #leaseMs: number;
  /** Accepted writes. */
  readonly #writes: { readonly version: number; readonly token: number }[] = [];
  readonly #working = new Map<string, LockHandle>();
  readonly #tokens = new Set<number>();
  /** The latest version that the watcher received, and the latest written. */
  #watched = 0;
  #newest = 0;
  #lateWrites = 0;
  #violation: Error | undefined;

  constructor(seed: number) {
    const random = seededRandom(seed, 'faults');
    this.#faults = drawFaults(random);
    const { network, disk, clocks } = this.#faults;
    // Usually shorter than in production, to make runs cheaper.
    const leaseMs = random() < 0.1 ? 5_000 : 1_000;
    this.#leaseMs = leaseMs;
    this.#world = new World({ seed, network, disk });
    for (const id of MEMBERS) {
      this.#world.addNode(id, async (environment) => {
        const cluster = await openSimulated(environment, { leaseMs });
        return this.#takePart(cluster, environment);
      });
    }
    this.#world.addNode(CLIENT, (environment) => {
      const client = connectSimulated(environment, leaseMs);
      this.#go(this.#watch(client));
      return this.#takePart(client, environment);
    });
    // More drift than real clocks have; the documented bound is 10%.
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
      this.#check();
      return {
        runs: this.#writes.length,
        holders: this.#tokens.size,
        lateWrites: this.#lateWrites,
        crashes,
        pauses: paused,
        partitions,
        movedAfterLeaseMs,
        events: world.counts().events,
      };
    } catch (error) {
      // Report the first violation.
      throw this.#violation ?? error;
    } finally {
      await endWorld(world);
    }
  }

  #takePart(cluster: ClusterHandle, environment: NodeEnvironment): { stop(): Promise<void> } {
    this.#working.delete(cluster.self);
    this.#go(cluster.lead('cron', (held) => this.#work(cluster, held, environment)));
    return { stop: () => cluster.close() };
  }

  /** Runs a background task, ignoring errors caused by closing the cluster. */
  #go(work: Promise<void>): void {
    work.catch((error) => {
      if (codeOf(error) !== 'CLUSTER_CLOSED') throw error;
    });
  }

  async #work(
    cluster: ClusterHandle,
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
      // Keeps writing briefly after the abort, as real programs do.
      for (let extra = 0; extra < 10;) {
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

  /** Records the violation, because `lock` may replace a thrown error with `CLUSTER_LOCK_LOST`. */
  #violated(property: string, text: string, node: string): void {
    this.#violation ??= this.#world.violated(property, text, node);
  }

  async #read(cluster: ClusterHandle): Promise<void> {
    const before = this.#newest;
    const version = (await cluster.entry('last-run'))?.version ?? 0;
    if (version >= before) return;
    const text = `${cluster.self} reads version ${version} after ${before} was written`;
    this.#violated('newest value', text, cluster.self);
  }

  async #watch(client: ClusterHandle): Promise<void> {
    this.#watched = 0;
    for await (const { version } of client.watch('last')) {
      if (version <= this.#watched) {
        const text = `a watcher is told version ${version} after ${this.#watched}`;
        this.#violated('watch', text, client.self);
      }
      this.#watched = version;
    }
  }

  /** Waits until a run is recorded and the watcher has seen one. Returns the elapsed time. */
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

  /** On a healthy network, crashes and restarts the holder, then closes its successor. */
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

  /** The current holder. The faults may have just expired a lease, so it waits for one. */
  async #holder(): Promise<string> {
    const held = (): string | undefined =>
      [...this.#working].find(([, { signal }]) => !signal.aborted)?.[0];
    const withinMs = this.#leaseMs + MOVES_AFTER_LEASE_MS;
    await this.#world.reaches(() => held() !== undefined, { withinMs });
    const holder = held();
    if (holder === undefined) throw this.#world.stalled('nobody has the job on a sound network');
    return holder;
  }

  #check(): void {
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
