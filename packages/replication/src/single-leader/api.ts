/** The public types of a single-leader store. */

import type { Clock } from '@ds/clock';
import type { BackendSnapshot, Kv, KvProblem } from '@ds/kv';
import type { NodeId } from '@ds/transport';
import type { ChangeSource } from '../log/change-data-capture.ts';
import type { LostWrite } from '../log/problems.ts';
import type { FoundingOptions } from '../recovery/founding.ts';
import type { ReplicaOptions } from '../replica-options.ts';

/**
 * The voters that sync a write before it is acknowledged: `writeQuorum` of them, all, or the leader
 * alone.
 */
export type ReplicationMode = 'semi-synchronous' | 'synchronous' | 'asynchronous';

/** Options of {@link openSingleLeader}. */
export interface SingleLeaderOptions extends ReplicaOptions, FoundingOptions {
  /**
   * The 1 to 15 voters of a new cluster. Afterwards the log holds the list, and this one only helps
   * to find the leader. A node outside the list is an asynchronous read replica.
   */
  readonly replicas: readonly NodeId[];
  /**
   * The voters that sync a write before it is acknowledged: `writeQuorum`, all, or the leader alone.
   * Must be the same on every node.
   * @default 'semi-synchronous'
   */
  readonly mode?: ReplicationMode;
  /** The copies of a semi-synchronous write, the leader's included. @default a majority */
  readonly writeQuorum?: number;
  /** The voter that leads a new cluster. Omit it when `lead` chooses the leader. */
  readonly leader?: NodeId;
  /** Bounds the log. A follower that is further behind takes a snapshot. @default 64 MiB */
  readonly maxLogBytes?: number;
  /**
   * How long a call waits and retries. A forwarded attempt in flight may take 1.25 times as long
   * again.
   *
   * @default 5000
   */
  readonly timeoutMs?: number;
  /**
   * The prefix of the transport channels. Stores that share a transport need different names.
   *
   * @default 'ds.single-leader'
   */
  readonly name?: string;
  /**
   * Drives timeouts. Safety does not depend on it, and wall-clock time is not read.
   *
   * @default systemClock
   */
  readonly clock?: Clock | undefined;
}

/** The options of a single-leader store's operations. */
export interface OperationOptions {
  /** Ends the wait with `signal.reason`. */
  readonly signal?: AbortSignal | undefined;
}

/** Options of {@link SingleLeader.promote}. */
export interface PromoteOptions extends OperationOptions {
  /** Proceeds without a quorum and drops the unreachable voters. Acknowledged writes may be lost. */
  readonly force?: boolean | undefined;
}

/** A held lock, such as the handle that `cluster.lead` passes to its callback. */
export interface LeaderLock {
  /** A fencing token: a positive integer that grows with each acquisition. */
  readonly token: number;
  /** Aborts when the lock is lost. */
  readonly signal: AbortSignal;
}

/** The result of {@link SingleLeader.status}. */
export interface SingleLeaderStatus {
  /** A `'bootstrapping'` replica does not yet hold a consistent prefix of the log. */
  readonly role: 'leader' | 'follower' | 'candidate' | 'bootstrapping';
  /** The leader of `epoch`, if known. */
  readonly leader: NodeId | undefined;
  /** Drawn at random by the first leader. Undefined while this node is empty. */
  readonly installationId: string | undefined;
  /** The latest epoch that this node has promised or followed. */
  readonly epoch: number;
  /** The position of the last entry in this node's log. */
  readonly position: number;
  /** The last position that this node knows to be committed. */
  readonly committed: number;
  /** The voters. */
  readonly replicas: readonly NodeId[];
  /** Whether this node counts towards elections. False until a new or wiped voter has caught up. */
  readonly voting: boolean;
  /** On the leader, the voters and read replicas that it feeds. `lag` counts entries. */
  readonly followers: readonly {
    readonly id: NodeId;
    readonly state: string;
    readonly lag: number;
    readonly error: Error | undefined;
  }[];
  /** The number of writes in `lostWrites()`. */
  readonly lostWrites: number;
  /** Why this node cannot follow or lead, if it cannot. */
  readonly error: Error | undefined;
  /** The conditions that need an operator, each with its remedy. */
  readonly problems: readonly KvProblem[];
}

/**
 * One node of a [single-leader store](../../docs/single-leader.md). It publishes on these
 * diagnostics channels:
 *
 * - `ds:replication:leader`: `{ cluster, node, leader, epoch }`
 * - `ds:replication:step-down`: `{ cluster, node, epoch, reason }`
 * - `ds:replication:snapshot`: `{ node, peer, resumed }`, for each session that sends a snapshot
 * - `ds:replication:error`: `{ node, error }`, also when a peer refuses the log
 */
export interface SingleLeader extends Kv, ChangeSource {
  /**
   * Makes this voter the leader: fences a quorum and adopts the most recent log in it.
   * @throws {KvError} `KV_UNAVAILABLE` without a quorum, `KV_REJECTED` on a read replica
   */
  promote(options?: PromoteOptions): Promise<void>;
  /**
   * Leads while `lock` is held, and never forces. Resolves, so that the caller releases the lock
   * and acquires it again, when:
   *
   * - the lock is lost, or its token is older than the current leader's;
   * - the node is deposed, or its disk is full and other voters can replace it;
   * - the node cannot win: it is a read replica, has not caught up after losing its disk, or
   *   reaches no quorum within a second;
   * - enough voters to elect another leader have been silent for two seconds.
   *
   * Both periods shrink if `timeoutMs` is below 2000. The epoch is the token, or the next unused
   * epoch if that is higher.
   *
   * @example
   * ```ts
   * for (;;) await cluster.lead('shop', (lock) => db.lead(lock));
   * ```
   */
  lead(lock: LeaderLock): Promise<void>;
  /**
   * On the leader: holds back new writes, waits until `node` has the whole log, and promotes it. No
   * write is lost in any mode, and waiting writes continue at the new leader. If `node` is
   * unreachable or does not catch up, the leader stays.
   *
   * Under a lock, the target leads without holding it. The holder stands by, and campaigns only
   * when the target fails.
   */
  handOver(node: NodeId, options?: OperationOptions): Promise<void>;
  /**
   * On the leader: adds or removes one voter. A new voter must be running as a read replica, and
   * the call waits until it has caught up. It needs that node and a quorum of the new voters, so a
   * lost voter can be replaced in either order. A removed voter continues as a read replica. To
   * remove the leader, hand over first.
   */
  setReplicas(nodes: readonly NodeId[], options?: OperationOptions): Promise<void>;
  /**
   * On the leader: cancels the `setReplicas` calls that have not committed, which then reject with
   * `KV_CONFLICT`. Needs only a quorum of the previous voters. Resolves with false if there is
   * none. Passing the previous voters to `setReplicas` does the same.
   */
  cancelReplicaChange(options?: OperationOptions): Promise<boolean>;
  /**
   * The writes that failovers removed from this node's log.
   *
   * Writes that have left the log are reconstructed from the data, so only the last change of each
   * key is listed. Such a delete carries the latest position that it can have had, and is omitted
   * if the new leader has since written or deleted the key. A node that was away for more than 128
   * epochs may also list writes that were not lost.
   */
  lostWrites(options?: OperationOptions): AsyncIterable<LostWrite>;
  /** Deletes what `lostWrites` lists, which resolves the `'lost-writes'` problem. */
  clearLostWrites(): Promise<void>;
  /**
   * The state after this node's whole log, as a forced recovery would keep it. It needs no other
   * node, and includes the writes that this one does not know to be committed.
   * @private
   */
  salvage?(): BackendSnapshot;
  /** Returns this node's role, log positions and problems, and on the leader the followers' lag. */
  status(): SingleLeaderStatus;
}
