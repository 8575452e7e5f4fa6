/** The public interface of a chain node. */
import type { BackendSnapshot, Kv, KvProblem } from '@ds/kv';
import type { NodeId } from '@ds/transport';
import type { ChangeSource } from '../log/change-data-capture.ts';
import type { LostWrite } from '../log/problems.ts';

/** The only node of a chain is its `'head'`. A node that has read no view yet is `'joining'`. */
export type ChainRole = 'head' | 'middle' | 'tail' | 'joining' | 'removed';

/** The result of {@link Chain.status}. */
export interface ChainStatus {
  /** This node's place in the latest view that it has read. */
  readonly role: ChainRole;
  /** Drawn at random when the view was first created. Undefined until a new node has read it. */
  readonly installationId: string | undefined;
  /** The epoch of the latest view that this node has read, or 0. */
  readonly epoch: number;
  /** The members of that view, head first. */
  readonly nodes: readonly NodeId[];
  /** The nodes that will join at the tail when they are reachable and have caught up. */
  readonly standby: readonly NodeId[];
  /** Whether writes are paused until the lease of a removed node has expired. */
  readonly reconfiguring: boolean;
  /** Whether this node holds a read lease. */
  readonly leased: boolean;
  /** The last position in this node's log. */
  readonly position: number;
  /** The last position that this node knows to be committed. */
  readonly committed: number;
  /** Linearizable reads served from local data alone. */
  readonly cleanReads: number;
  /** Linearizable reads that had to ask the tail. */
  readonly dirtyReads: number;
  /** Why this node cannot read the view, store entries or feed its successor. */
  readonly error: Error | undefined;
  /** The number of writes in `lostWrites()`. */
  readonly lostWrites: number;
  /**
   * Whether `recoverView` may have run since this node was last a member. Its disk may then hold
   * acknowledged writes that the chain lacks: keep it until the node has rejoined and listed them.
   */
  readonly mayHoldLostWrites: boolean;
  /** The conditions that need an operator, each with its remedy. */
  readonly problems: readonly KvProblem[];
}

/** Options of {@link Chain.recoverView}. */
export interface RecoverViewOptions {
  /** Proceeds although the nodes that are unreachable or empty may have had later writes. */
  readonly acceptDataLoss?: boolean | undefined;
  /** Ends the wait with `signal.reason`. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * One node of a [chain](../../docs/chain.md). Each view that it enters is published on the
 * diagnostics channel `ds:replication:chain-view`, and background failures on
 * `ds:replication:error`.
 */
export interface Chain extends Kv, ChangeSource {
  /**
   * Puts `id` on standby, and resolves when it has caught up and is a member. Start the node before
   * or soon after.
   *
   * @throws {KvError} `KV_UNAVAILABLE` if `id` or the authority is silent for `timeoutMs`
   */
  addNode(
    id: NodeId,
    options?: {
      /** Ends the wait, not the change. */
      readonly signal?: AbortSignal;
    },
  ): Promise<void>;
  /**
   * Takes `id` off standby, so that a pending `addNode` rejects with `KV_CONFLICT`. Resolves with
   * false if `id` is already a member, or is not listed.
   */
  cancelAddNode(
    id: NodeId,
    options?: {
      /** Ends the wait with `signal.reason`. */
      readonly signal?: AbortSignal;
    },
  ): Promise<boolean>;
  /** Removes `id` until `addNode`, and resolves when its read lease has expired. */
  removeNode(
    id: NodeId,
    options?: {
      /** Ends the wait with `signal.reason`. */
      readonly signal?: AbortSignal;
    },
  ): Promise<void>;
  /**
   * Rebuilds the view in this node's authority from the nodes' disks: after the authority was
   * replaced, wiped or restored, or every member was lost. Does nothing while the chain serves.
   *
   * It asks every node for its log, and writes a view whose only member has the most recent one.
   * The others rejoin from standby, and the installation id stays. It never overwrites the view of
   * another chain that has started.
   *
   * @throws {KvError} `KV_UNAVAILABLE` if writes might be lost and `acceptDataLoss` is not set,
   *   `KV_REJECTED` if this node does not belong to the chain, or the authority holds another one
   */
  recoverView(options?: RecoverViewOptions): Promise<void>;
  /** The writes that this node set aside because the chain lacked them after a restore. */
  lostWrites(options?: {
    /** Ends the wait with `signal.reason`. */
    readonly signal?: AbortSignal;
  }): AsyncIterable<LostWrite>;
  /** Deletes what `lostWrites` lists, which resolves the `'lost-writes'` problem. */
  clearLostWrites(): Promise<void>;
  /**
   * The state after this node's whole log, as a forced recovery would keep it. It needs no other
   * node, and includes the writes that this one does not know to be committed.
   * @private
   */
  salvage?(): BackendSnapshot;
  /** Returns this node's place in the chain, its log positions and its problems. */
  status(): ChainStatus;
}
