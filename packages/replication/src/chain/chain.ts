/** The public interface of a chain node. */
import type { Kv } from '@ds/kv';
import type { NodeId } from '@ds/transport';
import type { ChangeSource } from '../log/capture.ts';

/** The only node of a chain is its `'head'`. A node that has read no view yet is `'joining'`. */
export type ChainRole = 'head' | 'middle' | 'tail' | 'joining' | 'removed';

export interface ChainStatus {
  readonly role: ChainRole;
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
  /** The last position in this node's log, and the last that it knows to be committed. */
  readonly position: number;
  readonly committed: number;
  /** Linearizable reads served from local data alone, and those that asked the tail. */
  readonly cleanReads: number;
  readonly dirtyReads: number;
  /** Why this node cannot read the view, store entries or feed its successor. */
  readonly error: Error | undefined;
}

export interface Chain extends Kv, ChangeSource {
  /**
   * Resolves when `id` has caught up and is a member. An abort ends the wait, not the change.
   * @throws {KvError} `KV_UNAVAILABLE` if `id` or the authority is silent for `timeoutMs`
   */
  addNode(id: NodeId, options?: { readonly signal?: AbortSignal }): Promise<void>;
  /** Removes `id` until `addNode`, and resolves when its read lease has expired. */
  removeNode(id: NodeId, options?: { readonly signal?: AbortSignal }): Promise<void>;
  status(): ChainStatus;
}
