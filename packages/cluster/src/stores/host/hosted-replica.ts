/**
 * Reconciles one local replica with its shard's record: opens it, lets its topology converge on the
 * placement, records the result, and finally retires it. See catalog-records.ts for these steps.
 *
 * One step runs at a time. It keeps no state of its own, so after a crash the next tick resumes it.
 *
 * Invariants: a step that bootstraps or changes the membership acts on a record that a linearizable
 * read has just confirmed, and is aborted when that record changes. A replica retires only after
 * another has confirmed that it has the data.
 */
import { eitherSignal } from '@ds/internal';
import type { Kv, KvProblem } from '@ds/kv';
import type { RaftGroups } from '@ds/raft/kv';
import type { KeyValueStore } from '@ds/storage';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
import type { ReplicaStatus, StoreTopology } from '../../interfaces/store.ts';
import type { ReplicaSize } from '../../member/health/conditions.ts';
import { messageOf, pause } from '../../member/polling.ts';
import {
  isMoving,
  retired,
  type ShardRecord,
  type StoreRecord,
  settled,
  shardKey,
} from '../catalog-records.ts';
import type { Catalog } from '../control-plane/catalog.ts';
import { CAN_LEAD, type Heartbeats } from '../control-plane/heartbeats.ts';
import type { HostParts } from '../lazy-stores.ts';
import { openChainReplica } from '../topologies/chain.ts';
import { openLeaderlessReplica } from '../topologies/leaderless.ts';
import { openMultiLeaderReplica } from '../topologies/multi-leader.ts';
import { openRaftReplica } from '../topologies/raft.ts';
import type { Replica, ReplicaContext } from '../topologies/replica-interface.ts';
import { openSingleLeaderReplica } from '../topologies/single-leader.ts';
import type { MemberCalls } from './member-calls.ts';
import { withReplacingPuts } from './replacing-puts.ts';
import { hasFlag, parentOf, setFlag } from './replica-directories.ts';

/** What all replicas of a member share. */
export interface Hosting {
  readonly parts: HostParts;
  readonly catalog: Catalog;
  readonly heartbeats: Heartbeats;
  readonly calls: MemberCalls;
  readonly raftGroups: Map<string, RaftGroups>;
  /** The open engines, by directory. */
  readonly engines: Map<string, KeyValueStore>;
  /** The deletion of unused directories that is in progress, if any. */
  readonly sweeping: Promise<void> | undefined;
}

const OPEN: Readonly<Record<StoreTopology, (context: ReplicaContext) => Promise<Replica>>> = {
  single: openRaftReplica,
  raft: openRaftReplica,
  'single-leader': openSingleLeaderReplica,
  chain: openChainReplica,
  'multi-leader': openMultiLeaderReplica,
  leaderless: openLeaderlessReplica,
};

const MIB = 2 ** 20;
const RETRY_MS = 500;
const REOPEN_MS = 5_000;
/** Lets the calls in flight finish before a replica that stopped serving hands over. */
const GRACE_MS = 500;
const NO_SOURCE: KvProblem = {
  kind: 'stale-data',
  message: 'no other replica that is up has the data',
  remedy: 'start one that has it; if none is left, drop and restore the store',
};

export class HostedReplica {
  readonly since: number;
  readonly directory: string;
  replica: Replica | undefined;
  /** Why the replica did not open. */
  failure: unknown;
  readonly #hosting: Hosting;
  readonly #index: number;
  readonly #context: ReplicaContext;
  readonly #closing = new AbortController();
  #store: StoreRecord;
  /** Aborts when the shard's record changes. */
  #unchanged = new AbortController();
  /** The handle for calls, and the same if the replica accepted calls at the last check. */
  #kv: Kv | undefined;
  #serving: Kv | undefined;
  #step: Promise<void> | undefined;
  #stepError: string | undefined;
  #notBeforeMs = Number.NEGATIVE_INFINITY;
  #openedMs = Number.NEGATIVE_INFINITY;
  #isFilled: boolean | undefined;

  constructor(hosting: Hosting, store: StoreRecord, index: number, since: number) {
    this.since = since;
    this.#hosting = hosting;
    this.#store = store;
    this.#index = index;
    this.#context = this.#createContext();
    this.directory = `${this.#context.parent}/${index}`;
  }

  /** The replica, if it accepts calls. */
  serving(): Kv | undefined {
    return this.#serving ?? this.#checkServing();
  }

  /** Whether the first attempt to open it has ended. */
  get hasStarted(): boolean {
    return this.replica !== undefined || this.failure !== undefined;
  }

  get isJoining(): boolean {
    return isMoving(this.#shard) && !this.#shard.settled.includes(this.#context.self);
  }

  tick(store: StoreRecord = this.#store): void {
    const before = this.#shard;
    this.#store = store;
    if (before !== this.#shard && JSON.stringify(before) !== JSON.stringify(this.#shard)) {
      this.#unchanged.abort();
      this.#unchanged = new AbortController();
      this.#notBeforeMs = Number.NEGATIVE_INFINITY;
    }
    this.#checkServing();
    const { clock } = this.#hosting.parts;
    if (this.#step || this.#closing.signal.aborted || clock.monotonic() < this.#notBeforeMs) return;
    const signal = eitherSignal(this.#unchanged.signal, this.#closing.signal);
    const work = this.#nextStep();
    if (work === undefined) {
      this.#stepError = undefined;
      return;
    }
    this.#step = work(signal)
      .catch((error) => {
        if (signal.aborted) return;
        this.#stepError = messageOf(error);
        this.#notBeforeMs = clock.monotonic() + (this.replica ? RETRY_MS : REOPEN_MS);
      })
      .finally(() => {
        this.#step = undefined;
        this.#checkServing();
      });
  }

  size(): ReplicaSize {
    const engine = this.#hosting.engines.get(`${this.directory}/store`)?.status();
    const bytes = engine?.state === 'open' ? Math.ceil(engine.bytes) : 0;
    return { key: shardKey(this.#store.name, this.#index), bytes };
  }

  status(): ReplicaStatus {
    const { role = this.failure ? 'failed' : 'opening', problems = [] } =
      this.replica?.state() ?? {};
    const outbox = this.replica?.server?.outbox;
    return {
      store: this.#store.name,
      shard: this.#index,
      member: this.#context.self,
      role,
      isServing: this.serving() !== undefined,
      problems: this.#stepError === NO_SOURCE.message ? [...problems, NO_SOURCE] : problems,
      bytes: this.size().bytes,
      error: this.#stepError,
      ...(outbox && outbox.entries > 0 && { outbox }),
    };
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.#serving = undefined;
    await this.#step;
    await this.#closeReplica();
  }

  get #shard(): ShardRecord {
    return this.#store.shards[this.#index]!;
  }

  #checkServing(): Kv | undefined {
    const { members, settled: sources } = this.#shard;
    const { self } = this.#context;
    const isNeeded = (members.includes(self) || sources.includes(self)) && this.#kv !== undefined;
    const isServing = isNeeded && !this.#closing.signal.aborted && this.replica!.state().canServe;
    this.#serving = isServing ? this.#kv : undefined;
    return this.#serving;
  }

  #nextStep(): ((signal: AbortSignal) => Promise<void>) | undefined {
    const { replica } = this;
    const shard = this.#shard;
    if (!this.hasStarted) return (signal) => this.#open(signal);
    const isLeaver = !isMoving(shard) && !shard.members.includes(this.#context.self);
    if (isLeaver) return (signal) => this.#retire(signal);
    if (replica === undefined) return (signal) => this.#open(signal);
    if (replica.state().needsReopening) return (signal) => this.#reopen(signal);
    return replica.isDue(shard) ? (signal) => this.#converge(replica, shard, signal) : undefined;
  }

  async #open(signal: AbortSignal): Promise<void> {
    const { parts, catalog } = this.#hosting;
    if (!this.#store.isReady || this.#shard.isNew) {
      // A restored disk, or a log that is being replayed, shows a store in use as new.
      await catalog.sync(signal);
      signal.throwIfAborted();
    }
    // It may be deleting the parent of this replica's directory.
    await this.#hosting.sweeping;
    this.#openedMs = parts.clock.monotonic();
    try {
      const replica = await OPEN[this.#store.definition.topology](this.#context);
      const { kv } = replica;
      this.replica = replica;
      this.#kv = kv.guarantees.conflicts === 'siblings' ? withReplacingPuts(kv) : kv;
      this.failure = undefined;
    } catch (error) {
      const problem = `store '${this.#store.name}': shard ${this.#index} did not open: ${messageOf(error)}`;
      if (messageOf(error) !== messageOf(this.failure)) parts.onProblem(problem);
      this.failure = error;
      await this.#closeReplica();
      throw error;
    }
  }

  async #reopen(signal: AbortSignal): Promise<void> {
    const { clock } = this.#hosting.parts;
    // A disk that fails again immediately must not be reopened in a loop.
    await pause(clock, signal, Math.max(0, this.#openedMs + RETRY_MS - clock.monotonic()));
    await this.#closeReplica();
    await this.#open(signal);
  }

  async #converge(replica: Replica, shard: ShardRecord, signal: AbortSignal): Promise<void> {
    await this.#hosting.catalog.sync(signal);
    signal.throwIfAborted();
    const isDone = await replica.converge(shard, signal);
    this.#stepError = undefined;
    if (!isDone || !isMoving(shard)) return;
    const settle = (latest: ShardRecord): ShardRecord =>
      latest.epoch === shard.epoch && isMoving(latest) ? settled(latest) : latest;
    await this.#context.updateShard(settle, signal);
  }

  /** The planner never returns a shard to a member that is retiring from it. */
  async #retire(signal: AbortSignal): Promise<void> {
    const { parts, catalog } = this.#hosting;
    const { replica } = this;
    await catalog.sync(signal);
    await pause(parts.clock, signal, GRACE_MS);
    // The move may have settled long ago, and its targets may have lost their disks since.
    await this.#findSources(this.#shard.members, signal);
    this.#stepError = undefined;
    if (replica?.retire && !(await replica.retire(signal))) return;
    const isRedundant = (await replica?.isRedundant?.(signal)) ?? true;
    const holdsLostWrites = replica?.state().problems.some(({ kind }) => kind === 'lost-writes');
    if (holdsLostWrites || !isRedundant) {
      parts.onProblem(
        `'${this.directory}' is set aside: it may hold writes that the store has lost`,
      );
    } else if (replica) await setFlag(parts, this.directory, 'retired');
    const { self } = this.#context;
    const leave = (latest: ShardRecord): ShardRecord =>
      latest.replicas.some(({ member, since }) => member === self && since === this.since)
        ? retired(latest, self)
        : latest;
    await this.#context.updateShard(leave, signal);
  }

  async #findSources(among: readonly string[], signal: AbortSignal): Promise<string[]> {
    const complete = await this.#hosting.calls.completeReplicas(this.#store, this.#index, signal);
    const sources = complete.filter((id) => id !== this.#context.self && among.includes(id));
    if (sources.length === 0) throw new Error(NO_SOURCE.message);
    return sources;
  }

  async #closeReplica(): Promise<void> {
    const { replica } = this;
    const { engines } = this.#hosting;
    const engine = engines.get(`${this.directory}/store`);
    engines.delete(`${this.directory}/store`);
    this.replica = this.#kv = this.#serving = undefined;
    try {
      await replica?.close();
    } finally {
      await engine?.close();
    }
  }

  #createContext(): ReplicaContext {
    const { parts, catalog, heartbeats, raftGroups, engines } = this.#hosting;
    const { transport, clock, random } = parts;
    const { id, definition } = this.#store;
    const index = this.#index;
    const name = `${id}.${index}/r`;
    const cluster = definition.shards > 1 ? `${this.#store.name}/${index}` : this.#store.name;
    return {
      parts,
      raftGroups,
      index,
      self: transport.self,
      isAlive: heartbeats.isAlive,
      parent: parentOf(parts, this.#store, this.since),
      common: { cluster, name, transport, clock, random },
      store: () => this.#store,
      shard: () => this.#shard,
      conflicts() {
        const { conflicts = 'siblings' } = definition;
        if (typeof conflicts === 'string') return conflicts;
        const merge = parts.merges.get(conflicts.merge);
        if (merge) return { merge };
        throw new RangeError(
          `it needs the merge function '${conflicts.merge}'; pass it in the merges of openCluster`,
        );
      },
      openEngine: async (directory = `${this.directory}/store`) => {
        const engine = await openEngine(parts, this.#store, directory);
        engines.set(directory, engine);
        return engine;
      },
      openAuthority: () => catalog.openAuthority(id),
      isFilled: () => (this.#isFilled ??= hasFlag(parts, this.directory, 'filled')),
      markFilled: async () => {
        await setFlag(parts, this.directory, 'filled');
        this.#isFilled = true;
      },
      updateShard: (edit, signal) => catalog.updateShard(this.#store, index, edit, signal),
      findSources: (signal) => {
        const holders = this.#shard.replicas.map(({ member }) => member);
        return this.#findSources(holders, signal);
      },
      completeReplicas: (signal) =>
        this.#hosting.calls.completeReplicas(this.#store, index, signal),
      isLeaving: () => catalog.hosts.get(transport.self)?.state === 'leaving',
      canLead: (member) => heartbeats.has(member, CAN_LEAD),
    };
  }
}

/** The shards of a store share the memory that four engines would take. */
function openEngine(
  { dataFileSystem: fileSystem, lsm }: HostParts,
  { definition: { engine, shards } }: StoreRecord,
  directory: string,
): Promise<KeyValueStore> {
  const share = (mib: number): number => Math.max(MIB, Math.floor((mib * MIB * 4) / shards));
  if (engine === 'btree') {
    return openBtreeStore({ fileSystem, directory, ...(shards > 4 && { cacheBytes: share(32) }) });
  }
  const sizes = shards > 4 && { memtableBytes: share(8), blockCacheBytes: share(24) };
  return openLsmStore({ ...sizes, ...lsm, fileSystem, directory });
}
