/** The record of one run. All times are milliseconds on the supervisor's monotonic clock. */

/** A request that takes longer has failed. */
export const REQUEST_TIMEOUT_MS = 500;

interface Request {
  readonly node: string;
  readonly cart: string;
  readonly startMs: number;
  readonly endMs: number;
  /** Whether it was acknowledged. A failed write may still have taken effect. */
  readonly ok: boolean;
}

export interface Add extends Request {
  readonly type: 'add';
  /** Unique within the run. */
  readonly item: number;
  readonly metConflict: boolean;
}

export interface Read extends Request {
  readonly type: 'read';
  readonly items: readonly number[];
}

export type Operation = Add | Read;

export interface FaultPeriod {
  readonly kind: 'kill' | 'partition' | 'slow' | 'add' | 'drain' | 'move';
  /** A node, or the shard that is added, drained or moved to. */
  readonly node: string;
  readonly startMs: number;
  /** Infinity while the fault lasts. */
  endMs: number;
}

export interface History {
  readonly startMs: number;
  /** When the shoppers stopped. */
  readonly endMs: number;
  readonly operations: readonly Operation[];
  readonly faults: readonly FaultPeriod[];
  /** The items of each cart after all faults were healed. */
  readonly finalCarts: Readonly<Record<string, readonly number[]>>;
  /** The items in the writes that the nodes list as lost in a failover. */
  readonly listedItems: readonly number[];
  /** Whether all nodes returned `finalCarts`. */
  readonly converged: boolean;
}
