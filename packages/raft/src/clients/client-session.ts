/**
 * One client's numbers: which command is which, and up to where all answers have arrived.
 *
 * Members remember the answer to every command above `acknowledged`, so a command sent twice is
 * applied once and answered alike; what is acknowledged they may forget (thesis 6.3).
 *
 * Invariants: a sequence is given out once; `acknowledged` counts only sequences that will not be
 * sent again. Cost: O(1) per command, a set of those that were answered out of turn.
 */
import { argument, integer } from '@ds/internal';
import type { SessionTag } from '../log/entry.ts';
import { MAX_UNACKNOWLEDGED } from '../state-machine/sessions.ts';

const ID = integer(1);

export class ClientSession {
  /** What `registerSession` has returned. */
  readonly id: number;
  readonly #answered = new Set<number>();
  #next = 1;
  #acknowledged = 0;

  constructor(id: number) {
    this.id = argument('ClientSession: the id', id, ID);
  }

  /** Whether members keep no more answers for this session: the next command needs another. */
  get isFull(): boolean {
    return this.#next - this.#acknowledged >= MAX_UNACKNOWLEDGED;
  }

  /** The number of a command that was not sent before. */
  take(): number {
    return this.#next++;
  }

  tag(sequence: number): SessionTag {
    return { session: this.id, sequence, acknowledged: this.#acknowledged };
  }

  /** `sequence` has its answer, or is given up: it is never sent again. */
  settle(sequence: number): void {
    this.#answered.add(sequence);
    while (this.#answered.delete(this.#acknowledged + 1)) this.#acknowledged += 1;
  }
}
