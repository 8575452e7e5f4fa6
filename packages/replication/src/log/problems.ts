/** The parts of a store's status and API that the single-leader and chain topologies share. */

import type { KvProblem } from '@ds/kv';
import { engineProblems } from '@ds/kv/internal';
import type { ReplicaLog } from './replica-log.ts';

/** A write that a failover or a restore discarded. */
export interface LostWrite {
  /** The epoch of the leader that accepted the write. */
  readonly epoch: number;
  /** Its place in the discarded log. */
  readonly position: number;
  /** The keys that it wrote. An undefined value is a delete. */
  readonly changes: readonly { readonly key: Uint8Array; readonly value: Uint8Array | undefined }[];
}

const FREE_SPACE = 'delete keys or free disk space; writes then resume without a restart';

/** A full disk on this node, or on the peer `node`. */
export function diskFull(node?: string): KvProblem {
  const message = `the disk of ${node ?? 'this node'} is full`;
  return { kind: 'disk-full', ...(node !== undefined && { node }), message, remedy: FREE_SPACE };
}

export function problemsOfLog({ failure, isFull, lostCount }: ReplicaLog): KvProblem[] {
  const problems = engineProblems(failure);
  if (isFull) problems.push(diskFull());
  if (lostCount === 0) return problems;
  const message = `this node has set aside ${lostCount} writes that the other nodes lack, and that may have been acknowledged`;
  const remedy =
    'read them with lostWrites(), repeat those that matter, and call clearLostWrites()';
  return [...problems, { kind: 'lost-writes', message, remedy }];
}
