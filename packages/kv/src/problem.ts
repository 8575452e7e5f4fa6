import { KvError } from './errors.ts';

/**
 * What went wrong:
 * - `'foreign-peer'`: another node or shard belongs to a different installation.
 * - `'foreign-disk'`: this node's data belongs to a different installation than its quorum.
 * - `'stale-data'`: a node or shard is empty or was restored, and lacks data that it once held.
 * - `'lost-writes'`: acknowledged writes were dropped, and are set aside or listed.
 * - `'disk-full'`: a disk rejects growth.
 * - `'engine-failed'`: a storage engine had an I/O error or found corruption, and accepts no writes.
 * - `'clock-skew'`: a wall clock is, or was, too far from the others.
 * - `'lossy-failover'`: a store that others rely on can lose acknowledged writes in a failover.
 */
export type KvProblemKind =
  | 'foreign-peer'
  | 'foreign-disk'
  | 'stale-data'
  | 'lost-writes'
  | 'disk-full'
  | 'engine-failed'
  | 'clock-skew'
  | 'lossy-failover';

/**
 * A condition that an operator should know about. Every topology lists its current ones in
 * `status().problems`, and a problem leaves the list when it is resolved.
 */
export interface KvProblem {
  /** The category, for alerting. */
  readonly kind: KvProblemKind;
  /** The node or shard that has the problem, if it is not the one that reports it. */
  readonly node?: string | undefined;
  /** The cause, with the values involved. */
  readonly message: string;
  /** The call or the operator's step that resolves it. */
  readonly remedy: string;
}

/** The problems of a store that `failure` has stopped. Being closed is not one. */
export function engineProblems(failure: Error | undefined): KvProblem[] {
  const code = failure instanceof KvError ? failure.code : undefined;
  if (failure === undefined || code === 'KV_CLOSED') return [];
  const remedy =
    code === 'KV_CORRUPT'
      ? 'restart the node on an empty disk if other replicas have the data, or else on a backup'
      : 'repair the disk, and restart the node';
  return [{ kind: 'engine-failed', message: failure.message, remedy }];
}
