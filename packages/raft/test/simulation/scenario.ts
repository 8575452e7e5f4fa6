/**
 * One seeded run of a full cluster with clients, through a fault phase and recovery. Covers
 * simulated disks, a crash-aware store, sessions, snapshots and leadership transfers. Throws if an
 * invariant is violated, the history is not linearizable, or the cluster does not converge.
 */
import {
  chaos,
  checkLinearizability,
  drawFaults,
  History,
  type KeyValueInput,
  type KeyValueOutput,
  keyValueModel,
  type NodeEnvironment,
  seededRandom,
  skewClocks,
  World,
} from '@ds/sim';
import { isJoint } from '../../src/configuration/configuration.ts';
import { type KvStateMachine, openRaftLog, type RaftStatus } from '../../src/index.ts';
import { openNodeHandle } from '../../src/node/open-node.ts';
import { KeyValueMachine } from '../../src/state-machine/kv-state-machine.ts';
import { StoreDisk } from './crash-store.ts';
import { type BackedUp, DiskRollback } from './disk-rollback.ts';
import { Invariants } from './invariants.ts';
import { applyCommand, KvClient, serve } from './kv-service.ts';
import { nemesis } from './nemesis.ts';

export interface RaftRun {
  readonly hash: string;
  readonly events: number;
  readonly operations: number;
  readonly unknownOutcomes: number;
  readonly undecided: number;
  readonly leaders: number;
  readonly committed: number;
  readonly snapshots: number;
  readonly configurations: number;
  readonly crashes: number;
  readonly partitions: number;
  /** Disks rolled back to an older copy, and members that detected it. */
  readonly olderCopies: number;
  readonly noticed: number;
}

interface Member extends BackedUp {
  readonly machine: KvStateMachine;
}

const CHAOS_MS = 3_000;
/** Time to open a log and elect a leader, in addition to the longest sync. */
const SETTLE_MS = 120_000;
/**
 * A sync started during the fault phase may outlast it. The slowest disk averages two election
 * timeouts, peaks at five times that, and a fault slows it another hundredfold.
 */
const LONGEST_SYNC_IN_ELECTIONS = 2 * 5 * 100;

/** Half of the seeds defer appends: for less than a heartbeat, or longer than an election timeout. */
export const deferralOf = (seed: number): number => [0, 0.05, 0, 2][seed % 4]!;

/** @param deferral the interval of deferred appends, in election timeouts */
export async function runRaft(seed: number, deferral = 0): Promise<RaftRun> {
  const random = seededRandom(seed, 'scenario');
  const faults = drawFaults(seededRandom(seed, 'faults'));
  const world = new World({ seed, network: faults.network, disk: faults.disk });
  try {
    return await new Scenario(world, random, deferral).run(faults);
  } finally {
    await world.close().catch(() => {});
  }
}

class Scenario {
  readonly #world: World;
  readonly #random: () => number;
  /** The initial members. */
  readonly #voters: readonly string[];
  /** All nodes, including those that may join later. */
  readonly #members: readonly string[];
  readonly #invariants = new Invariants();
  readonly #history = new History<KeyValueInput, KeyValueOutput>();
  readonly #disks = new Map<string, StoreDisk>();
  #ambush: () => void = () => {};
  readonly #opened = new Map<string, Member>();
  readonly #settings: ReturnType<typeof generateSettings>;
  /**
   * The first node starts alone, and admits the others after a restart with the full member list.
   */
  readonly #grows: boolean;
  /** One node loses its disk. */
  readonly #wipes: boolean;
  #wiped: string | undefined;
  /** One node gets an older copy of its disk. */
  readonly #restores: boolean;
  #restored: DiskRollback | undefined;
  #hasNoticed = false;
  #isCalm = false;
  /** Current log directory of each node whose disk was replaced. */
  readonly #directories = new Map<string, string>();
  /** Set if a member reports divergence. */
  #contradiction: string | undefined;

  constructor(world: World, random: () => number, deferral: number) {
    this.#world = world;
    this.#random = random;
    this.#voters = random() < 0.7 ? ['a', 'b', 'c'] : ['a', 'b', 'c', 'd', 'e'];
    this.#members = random() < 0.5 ? this.#voters : [...this.#voters, 'x', 'y'];
    this.#settings = generateSettings(random, deferral);
    this.#grows = random() < 0.2;
    this.#wipes = !this.#grows && random() < 0.25;
    this.#restores = !this.#grows && !this.#wipes && random() < 0.3;
  }

  async run(faults: ReturnType<typeof drawFaults>): Promise<RaftRun> {
    const world = this.#world;
    for (const id of this.#members) {
      this.#disks.set(id, new StoreDisk());
      world.addNode(id, (environment) => this.#openMember(environment));
    }
    this.#slowSomeDisks();
    const clients = [1, 2, 3, 4].map((number) =>
      world.addNode(
        `client${number}`,
        (environment) => new KvClient(environment, this.#members, this.#history),
      ),
    );
    skewClocks(world, faults.clocks);
    const storm = chaos(world, {
      ...faults.chaos,
      crashEveryMs: faults.chaos.crashEveryMs / 3,
      partitionEveryMs: faults.chaos.partitionEveryMs / 3,
      partitionMs: 300,
      nodes: this.#members,
      // All nodes may be down together, because acknowledged writes are durable on a majority.
      maxDown: this.#members.length,
      durationMs: CHAOS_MS,
      downMs: 200,
    });
    this.#ambush = nemesis({
      world,
      members: this.#members,
      random: this.#random,
      electionTimeoutMs: this.#settings.node.electionTimeoutMs,
      untilMs: CHAOS_MS,
      keepsMembers: this.#wipes || this.#grows || this.#restores,
      running: () => this.#running(),
    });
    if (this.#wipes) world.after(CHAOS_MS * this.#random(), () => this.#wipeOne());
    if (this.#restores) world.after((CHAOS_MS / 2) * this.#random(), () => this.#backUp());
    await this.#runFor(CHAOS_MS);
    storm.stop();
    this.#isCalm = true;
    // Raft is live only if a round trip, including syncs, is much shorter than an election timeout.
    world.configureNetwork({ delay: { minMs: 0.2, meanMs: 0.5, maxMs: 2 } });
    world.configureDisks({ sync: { minMs: 0.1, meanMs: 0.3, maxMs: 1 } });
    if (this.#wiped !== undefined) void this.#readmit(this.#wiped);
    const before = clients.map(({ handle }) => handle.completed);
    await this.#runUntil(() =>
      clients.every(({ handle }, i) => handle.completed >= before[i]! + 2),
    );
    for (const { id } of clients) world.crash(id);
    await this.#runUntil(() => this.#isAtRest());
    this.#checkEqual();
    return this.#judge();
  }

  /**
   * Restarts a member with an empty disk. Done only after bootstrap: earlier, no leader might be
   * able to readmit it, and an operator would have to run `forceNewCluster`.
   */
  #wipeOne(): void {
    const [first] = this.#running();
    if (first !== undefined && first[1].node.status().commitIndex > 0) this.#wipe(first[0]);
  }

  #wipe(id: string): void {
    this.#world.crash(id);
    this.#wiped = id;
    this.#directories.set(id, 'emptied');
    this.#disks.set(id, new StoreDisk());
    this.#world.restart(id);
  }

  #backUp(): void {
    const member = [...this.#running()].find(([, { node }]) => node.core.configuration.group > 0);
    if (member === undefined) return;
    const [id, backedUp] = member;
    this.#putBack(new DiskRollback(id, backedUp, this.#disks.get(id)!.copy()));
  }

  /** Restores the copy once all other members have a later watermark. */
  #putBack(copy: DiskRollback): void {
    if (this.#isCalm) return;
    const running = this.#running();
    const others = this.#voters.filter((id) => id !== copy.id);
    const isKnown = others.map((id) => running.has(id) && copy.isKnownTo(id, running.get(id)!));
    if (isKnown.includes(false)) {
      this.#world.after(10, () => this.#putBack(copy));
      return;
    }
    this.#world.crash(copy.id);
    this.#restored = copy;
    this.#disks.set(copy.id, copy.store);
    this.#world.restart(copy.id);
  }

  /** Acts as the operator for a member that has detected its rollback. */
  #replaceCopy(id: string): void {
    this.#hasNoticed = true;
    this.#wipe(id);
    if (this.#isCalm) void this.#readmit(id);
  }

  /** Acts as the operator: removes the member and adds it again with its current disk. */
  async #readmit(id: string): Promise<void> {
    for (const type of ['remove', 'voter'] as const) {
      for (let isDone = false; !isDone;) {
        const leader = this.#leader();
        const node = leader && this.#opened.get(leader.self)?.node;
        const change = node?.changeMembers([{ type, id }]);
        isDone = await (change ?? Promise.reject()).then(
          () => true,
          () => false,
        );
        if (!isDone) await new Promise<void>((resolve) => this.#world.after(20, resolve));
      }
    }
  }

  /** Slows some disks so much that one sync can span several leaders. */
  #slowSomeDisks(): void {
    if (this.#random() < 0.6) return;
    for (const id of this.#members.slice(1)) {
      if (this.#random() < 0.5) continue;
      const meanMs = this.#settings.node.electionTimeoutMs * 2 * this.#random() + 1;
      const sync = { minMs: meanMs / 10, meanMs, maxMs: meanMs * 5 };
      this.#world.node(id).disk.configure({ sync });
    }
  }

  async #openMember(environment: NodeEnvironment): Promise<Member> {
    const { self, clock, transport, fileSystem, random } = environment;
    const { node: settings, segmentBytes, maxSessions } = this.#settings;
    const identity = { self, clusterId: 'simulation' };
    const copy = this.#restored?.id === self ? this.#restored : undefined;
    const isToCopy = copy !== undefined && !this.#directories.has(self);
    const kept = this.#directories.get(self) ?? 'raft';
    const directory = isToCopy ? `copy-${environment.boot}` : kept;
    const log = await openRaftLog({ fileSystem, directory, segmentBytes, ...identity });
    if (isToCopy) {
      await copy.writeTo(log);
      this.#directories.set(self, directory);
    }
    const store = await this.#disks.get(self)!.open(clock, random);
    const writeBackMs = self === 'b' ? 0 : 50;
    const machine = new KeyValueMachine({ store, apply: applyCommand, maxSessions, writeBackMs });
    await machine.recover();
    const apply = machine.apply.bind(machine);
    machine.apply = (entries, areOwn) => {
      this.#invariants.applied(self, entries);
      return apply(entries, areOwn);
    };
    const ports = { clock, transport, random, log, machine };
    const isAlone = this.#grows && self === 'a' && environment.boot === 1;
    const all = this.#voters.includes(self) ? this.#voters : [];
    const members = isAlone ? ['a'] : all;
    const onProblem = (problem: string): void => {
      if (problem.includes('committed here')) this.#contradiction = `${self}: ${problem}`;
    };
    const options = { members, bootstrap: true, ...identity, ...ports, ...settings, onProblem };
    const node = await openNodeHandle(options);
    node.onChange(({ state, failure }) => {
      if (state !== 'failed' || !this.#lives(environment)) return;
      if (copy !== undefined && failure?.includes('an older copy')) {
        this.#world.after(1, () => this.#replaceCopy(self));
        return;
      }
      throw new Error(`${self} stopped: ${failure}`);
    });
    serve(environment, node, machine);
    const member = { node, machine, log, boot: environment.boot };
    this.#opened.set(self, member);
    return member;
  }

  /** False for an incarnation that has crashed but is still running within the current instant. */
  #lives({ self, boot }: NodeEnvironment): boolean {
    const node = this.#world.node(self);
    return node.boot === boot && node.state !== 'crashed' && node.state !== 'stopped';
  }

  #running(): Map<string, Member> {
    const running = new Map<string, Member>();
    for (const id of this.#members) {
      const { boot, state } = this.#world.node(id);
      const member = this.#opened.get(id);
      const isUp = state === 'running' || state === 'paused';
      if (isUp && member?.boot === boot) running.set(id, member);
    }
    return running;
  }

  #check(): void {
    const cores = new Map([...this.#running()].map(([id, { node }]) => [id, node.core]));
    this.#invariants.check(cores);
    if (this.#contradiction !== undefined) throw new Error(this.#contradiction);
  }

  async #runFor(ms: number): Promise<void> {
    let over = false;
    this.#world.after(ms, () => (over = true));
    await this.#runUntil(() => over);
  }

  async #runUntil(holds: () => boolean): Promise<void> {
    const done = (): boolean => {
      this.#check();
      this.#ambush();
      return holds();
    };
    try {
      const longestSyncMs = LONGEST_SYNC_IN_ELECTIONS * this.#settings.node.electionTimeoutMs;
      await this.#world.runUntil(done, { withinMs: SETTLE_MS + longestSyncMs });
    } catch (error) {
      const statuses = [...this.#running().values()].map(({ node }) => node.status());
      throw new Error(`${(error as Error).message}\n${JSON.stringify(statuses)}`, { cause: error });
    }
  }

  #isAtRest(): boolean {
    const leader = this.#leader();
    if (leader === undefined || isJoint(leader.configuration)) return false;
    const statuses = this.#taking(leader).map(({ node }) => node.status());
    const [first] = statuses;
    return (
      statuses.length === leader.members.length &&
      statuses.every((s) => s.appliedIndex === s.lastIndex && s.lastIndex === first!.lastIndex)
    );
  }

  #leader(): RaftStatus | undefined {
    const statuses = [...this.#running().values()].map(({ node }) => node.status());
    const leaders = statuses.filter(({ role }) => role === 'leader');
    return leaders.sort((a, b) => b.term - a.term)[0];
  }

  /** The running members of the final configuration. */
  #taking({ members }: RaftStatus): Member[] {
    return [...this.#running()].flatMap(([id, it]) => (members.includes(id) ? [it] : []));
  }

  #checkEqual(): void {
    const contents = this.#taking(this.#leader()!).map(({ machine, node: { self: id } }) => {
      const entries = [...machine.range()].map(({ key, value }) => [[...key], [...value]]);
      return [id, JSON.stringify([entries, machine.sessions])] as const;
    });
    for (const [id, content] of contents) {
      if (content !== contents[0]![1]) throw new Error(`${id} differs from ${contents[0]![0]}`);
    }
  }

  #judge(): RaftRun {
    const world = this.#world;
    const { operations } = this.#history;
    const result = checkLinearizability(keyValueModel(), operations, { maxSteps: 5_000_000 });
    world.record('verdict', result.verdict);
    if (result.verdict === 'violated') throw new Error(result.violation?.message);
    const { events, crashes, partitions } = world.counts();
    let snapshots = 0;
    for (const { node } of this.#running().values()) snapshots += node.status().snapshotsInstalled;
    return {
      hash: world.traceHash(),
      events,
      operations: operations.length,
      unknownOutcomes: result.unknownOutcomes,
      // Too many indeterminate operations exhausted the checker's budget.
      undecided: result.verdict === 'undecided' ? 1 : 0,
      leaders: this.#invariants.leaders,
      committed: this.#invariants.committed,
      snapshots,
      configurations: this.#invariants.configurations,
      crashes,
      partitions,
      olderCopies: Number(this.#restored !== undefined),
      noticed: Number(this.#hasNoticed),
    };
  }
}

/** Small limits, so that short runs reach them. */
function generateSettings(random: () => number, deferral: number) {
  const pick = <T>(...values: T[]): T => values[Math.floor(random() * values.length)]!;
  const electionTimeoutMs = pick(20, 50, 100, 200, 400);
  // One entry at a time, so that a crash finds a log in the middle of being repaired.
  const oneByOne = random() < 0.3;
  return {
    segmentBytes: pick(4096, 8192, 65_536),
    maxSessions: pick(6, 8, 100),
    node: {
      electionTimeoutMs,
      heartbeatIntervalMs: electionTimeoutMs / pick(4, 10),
      deferredAppendIntervalMs: electionTimeoutMs * deferral,
      maxBatchBytes: oneByOne ? 1 : pick(500, 100_000),
      maxInFlightMessages: oneByOne ? 1 : pick(1, 3, 64),
      maxInFlightBytes: pick(200, 1_000_000),
      maxUncommittedBytes: pick(1_000, 1_000_000),
      maxCacheBytes: pick(1, 1_000, 1_000_000),
      snapshotEveryEntries: pick(5, 20, 1_000),
      compactionTailEntries: pick(0, 3, 20),
      snapshotChunkBytes: pick(50, 500, 60_000),
      snapshotWindowChunks: pick(1, 4),
      // Sampled last. The fault phase lets clocks drift by 0.1%.
      leaseReads: random() < 0.4,
    },
  };
}
