/** The interface between a member and the topology of one of its replicas. See `topologies/`. */
import type { BackendSnapshot, Kv, KvProblem } from '@ds/kv';
import type { RaftGroups } from '@ds/raft/kv';
import type { ShardServer } from '@ds/raft-store/internal';
import type { Conflicts } from '@ds/replication';
import type { KeyValueStore } from '@ds/storage';
import type { Transport } from '@ds/transport';
import { wasRemoved } from '../../member/membership/removed-members.ts';
import {
  betterLeader,
  type Fitness,
  fittest,
  transferIntervalMs,
} from '../../member/network/leader-ranking.ts';
import type { ShardRecord, StoreRecord } from '../catalog-records.ts';
import type { HostParts } from '../lazy-stores.ts';

export interface ReplicaContext {
  readonly parts: HostParts;
  readonly self: string;
  readonly index: number;
  /** The latest records. */
  store(): StoreRecord;
  shard(): ShardRecord;
  /** The parent of the directories of the store's replicas that were placed in the same epoch. */
  readonly parent: string;
  /** The options that `@ds/replication` takes for every topology. */
  readonly common: Pick<HostParts, 'clock' | 'random'> & {
    readonly cluster: string;
    readonly name: string;
    readonly transport: Transport;
  };
  /** By `parent`: the groups that share a timer. */
  readonly raftGroups: Map<string, RaftGroups>;
  conflicts(): Conflicts;
  /** The member closes the engine after the replica. */
  openEngine(directory?: string): Promise<KeyValueStore>;
  openAuthority(): Kv;
  /** A durable flag: whether this replica has ever had all the data. */
  isFilled(): boolean;
  markFilled(): Promise<void>;
  updateShard(edit: (shard: ShardRecord) => ShardRecord, signal: AbortSignal): Promise<void>;
  /** The other members that are up and have the shard's data. Rejects if there is none. */
  findSources(signal: AbortSignal): Promise<string[]>;
  /** The members that are up and have the shard's data. */
  completeReplicas(signal: AbortSignal): Promise<string[]>;
  isAlive(member: string): boolean;
  /** Whether this member is being removed from the cluster, or has been. */
  isLeaving(): boolean;
  /** False for a member that is down, full or about to stop. */
  canLead(member: string): boolean;
}

export interface ReplicaState {
  readonly role: string;
  /** False while it would answer from incomplete data, or not at all. */
  readonly canServe: boolean;
  /** Whether its own engine has the shard's data. Some replicas serve through others until then. */
  readonly isComplete: boolean;
  /** Whether it must be closed and opened again, as after a failed sync. */
  readonly needsReopening: boolean;
  /** Of a member of a Raft group. */
  readonly appliedIndex?: number;
  readonly problems: readonly KvProblem[];
}

export interface LostChange {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

/** Every step is idempotent, and may be repeated after a crash or by another replica. */
export interface Replica {
  /** The topology's own handle. */
  readonly kv: Kv;
  /** Of a Raft store, whose `kv` only reads. */
  readonly server?: ShardServer | undefined;
  state(): ReplicaState;
  /** Whether a write would now be sent to every other replica. Creation waits for it. @default true */
  isReplicating?(): boolean;
  /** Whether `converge` has work to do on this replica. Called on every tick. */
  isDue(shard: ShardRecord): boolean;
  /**
   * Brings the topology's membership closer to `shard.members`, and resolves with whether they are
   * now equal. `shard` was current just before the call, and `signal` aborts when it changes.
   */
  converge(shard: ShardRecord, signal: AbortSignal): Promise<boolean>;
  /** On a replica that is no longer needed: resolves with true once it has handed everything over. */
  retire?(signal: AbortSignal): Promise<boolean>;
  /** After that: false if it may hold acknowledged writes that the others lack. @default true */
  isRedundant?(signal: AbortSignal): Promise<boolean>;
  /** If it leads, makes another replica the leader. */
  handOver?(signal: AbortSignal): Promise<void>;
  /** Continues from the available data, although acknowledged writes may be missing. */
  force(signal: AbortSignal): Promise<void>;
  /** The data that `force` would continue from, if a stale read may show less. */
  salvage?(): BackendSnapshot | Promise<BackendSnapshot>;
  repair?(signal: AbortSignal): Promise<void>;
  lostWrites?(signal: AbortSignal): AsyncIterable<LostChange>;
  clearLostWrites?(): Promise<void>;
  close(): Promise<void>;
}

/** Where no replica leads, the first one that is up changes the membership. */
export function isCoordinator(
  { self, isAlive }: ReplicaContext,
  servers: readonly string[],
): boolean {
  return servers.find(isAlive) === self;
}

/** Decides when a leader gives way to the shard's preferred leader, or to a fitter member. */
export class PreferredLeader {
  readonly #context: ReplicaContext;
  #last = { to: '', atMs: 0, failures: 0 };

  constructor(context: ReplicaContext) {
    this.#context = context;
  }

  /** The member to hand over to now, if any. */
  due(shard: ShardRecord, isCaughtUp: (member: string) => boolean): string | undefined {
    const { self, canLead, parts } = this.#context;
    const [preferred] = shard.members;
    const fitnessOf = (member: string): Fitness => {
      const fitness = parts.fitnessOf(member);
      if (!shard.isPinned) return fitness;
      // An operator's choice outweighs the zone, and for a moment also the member's stalls.
      const isUrged = member === preferred && parts.agreedClock.now() < (shard.urgedUntilMs ?? 0);
      return {
        ...fitness,
        isInLeaderZone: true,
        ...(isUrged && { isStalling: false, isLossy: false }),
      };
    };
    const others = shard.members.filter((member) => member !== self);
    // Most ticks end here, without asking for the progress of the followers.
    if (betterLeader(self, others, preferred, fitnessOf) === undefined) return undefined;
    const able = others.filter((member) => canLead(member) && isCaughtUp(member));
    const to = betterLeader(self, able, preferred, fitnessOf);
    const isRecent =
      this.#last.to === to &&
      parts.clock.monotonic() - this.#last.atMs <
        transferIntervalMs(Math.max(0, this.#last.failures - 1));
    return isRecent ? undefined : to;
  }

  /** Runs `transfer`, which counts as failed until it resolves. */
  async attempt(to: string, transfer: () => Promise<unknown>): Promise<void> {
    const failures = this.#last.to === to ? this.#last.failures + 1 : 1;
    this.#last = { to, atMs: this.#context.parts.clock.monotonic(), failures };
    await transfer();
    this.#last.failures = 0;
  }

  /** The best other leader, for a leader that is leaving or stopping. */
  successor(shard: ShardRecord, isCaughtUp: (member: string) => boolean): string | undefined {
    const { self, canLead, parts } = this.#context;
    if (wasRemoved(parts.node.status())) {
      // It gets no heartbeats. With a fixed choice, two removed members could alternate.
      const candidates = shard.members.filter((member) => member !== self && isCaughtUp(member));
      return candidates[Math.floor(parts.random() * candidates.length)];
    }
    const able = shard.members.filter((id) => id !== self && canLead(id) && isCaughtUp(id));
    return fittest(able, parts.fitnessOf);
  }
}

export async function* changesOf(
  writes: AsyncIterable<{ readonly changes: readonly LostChange[] }>,
): AsyncGenerator<LostChange> {
  for await (const { changes } of writes) yield* changes;
}
