/**
 * Pending ReadIndex reads (thesis 6.4), in four stages: waiting for a round, in a round awaiting a
 * quorum, forwarded to the leader, and confirmed but not yet applied. A read is either local or on
 * behalf of a follower.
 */
import type { NodeId } from '@ds/transport';

/** A local read (`id` is its id) or a follower's read (`id` is its context). */
export interface Read {
  readonly from: NodeId | undefined;
  readonly id: number;
}

/** Reads confirmed by the same heartbeat round. */
export interface ReadRound {
  readonly round: number;
  /** The read index: the commit index when the round began. */
  readonly index: number;
  readonly reads: readonly Read[];
}

/** Reads forwarded to the leader in one message. */
export interface AskedReads {
  readonly ids: readonly number[];
  askedOf: NodeId;
  askedMs: number;
}

/** Maximum rounds in flight. Further reads are batched into the next round. */
export const MAX_READ_ROUNDS = 8;

/** Maximum follower reads queued on a leader. Further ones are dropped, and followers retry. */
export const MAX_REMOTE_READS = 4096;

export class ReadQueue {
  waiting: Read[] = [];
  rounds: ReadRound[] = [];
  /** The latest round started in this term. */
  round = 0;
  readonly asked: Map<number, AskedReads> = new Map();
  confirmed: { readonly id: number; readonly index: number }[] = [];
  /** Starts at the node's incarnation, so that a response from before a restart matches nothing. */
  #context: number;

  constructor(incarnation: number) {
    this.#context = incarnation;
  }

  nextContext(): number {
    this.#context += 1;
    return this.#context;
  }

  /**
   * After a role change: requeues local reads and drops followers' reads, which they will retry.
   */
  requeue(): void {
    const local: Read[] = [];
    for (const round of this.rounds) local.push(...round.reads.filter(isLocal));
    local.push(...this.waiting.filter(isLocal));
    for (const { ids } of this.asked.values()) {
      for (const id of ids) local.push({ from: undefined, id });
    }
    this.waiting = local;
    this.rounds = [];
    this.round = 0;
    this.asked.clear();
  }

  /** Number of pending follower reads. */
  get remote(): number {
    let count = this.waiting.reduce((sum, read) => sum + (isLocal(read) ? 0 : 1), 0);
    for (const { reads } of this.rounds) for (const read of reads) if (!isLocal(read)) count += 1;
    return count;
  }
}

function isLocal(read: Read): boolean {
  return read.from === undefined;
}
