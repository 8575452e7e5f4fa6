/**
 * Tracks the leader and queues operations while none is known.
 *
 * An election takes a fraction of a second, so operations wait for it instead of failing.
 * Operations rejected by a deposed leader are retried after a short delay, because Raft may already
 * know the new leader and emit no further change.
 *
 * Invariant: settled operations are dropped at the next retry. Cost: one shared timer.
 */
import type { Clock, Timer } from '@ds/clock';
import type { RaftNode } from '@ds/raft';
import type { NodeId } from '@ds/transport';

const RETRY_MS = 20;

interface Waiting {
  readonly operation: { readonly done: boolean };
  readonly again: () => void;
}

export class LeaderWait {
  readonly #clock: Clock;
  readonly #unsubscribe: () => void;
  #leader: NodeId | undefined;
  #waiting: Waiting[] = [];
  #timer: Timer | undefined;

  constructor(raft: Pick<RaftNode, 'status' | 'onChange'>, clock: Clock) {
    this.#clock = clock;
    this.#leader = raft.status().leader;
    this.#unsubscribe = raft.onChange(({ leader }) => {
      this.#leader = leader;
      if (leader !== undefined) this.#flush();
    });
  }

  /** The leader of the current term; `undefined` during an election. */
  get leader(): NodeId | undefined {
    return this.#leader;
  }

  /**
   * Calls `again` when a leader is announced or after `RETRY_MS`, unless `operation` has settled.
   */
  retry(operation: { readonly done: boolean }, again: () => void): void {
    this.#waiting.push({ operation, again });
    this.#timer ??= this.#clock.setTimer(RETRY_MS, () => this.#flush());
  }

  close(): void {
    this.#unsubscribe();
    this.#timer?.cancel();
    this.#waiting = [];
  }

  #flush(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const { operation, again } of waiting) if (!operation.done) again();
  }
}
