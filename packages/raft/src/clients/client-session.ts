/**
 * Client side of a session: assigns sequence numbers and tracks which results have arrived.
 *
 * Members cache the result of every command above `acknowledged`, so a duplicate is applied once
 * and returns the same result. They may discard acknowledged results (thesis 6.3).
 *
 * Invariants: a sequence number is assigned once; `acknowledged` covers only sequences that will
 * not be resent. Cost: O(1) per command, plus a set of the sequences settled out of order.
 */
import { argument, integer } from '@ds/internal';
import type { SessionTag } from '../log/entry.ts';
import { MAX_UNACKNOWLEDGED } from '../state-machine/sessions.ts';

const ID = integer(1);

/**
 * Numbers the commands of one session. A command with a session tag is applied once, however often
 * and through whichever leader it is proposed. {@link RaftClient} does this for you.
 *
 * A session caches the results of its last 8,192 commands, or as many as fit in an eighth of
 * `maxAnswerBytes`. A client with more commands in flight needs several sessions; `isFull` reports
 * the first limit.
 *
 * @example
 * ```ts
 * const session = new ClientSession(await leader.registerSession());
 * const sequence = session.take(); // a retry reuses this number
 * await leader.propose(command, { tag: session.tag(sequence) });
 * session.settle(sequence); // members may now discard the cached result
 * ```
 */
export class ClientSession {
  /** The id returned by `registerSession`. */
  readonly id: number;
  readonly #answered = new Set<number>();
  #next = 1;
  #acknowledged = 0;

  constructor(id: number) {
    this.id = argument('ClientSession: the id', id, ID);
  }

  /** True at the limit of unacknowledged commands: the next command needs a new session. */
  get isFull(): boolean {
    return this.#next - this.#acknowledged >= MAX_UNACKNOWLEDGED;
  }

  /** Returns the next unused sequence number. */
  take(): number {
    return this.#next++;
  }

  /** Returns the tag to send with each attempt of `sequence`. */
  tag(sequence: number): SessionTag {
    return { session: this.id, sequence, acknowledged: this.#acknowledged };
  }

  /** Marks `sequence` as completed or abandoned. It must not be sent again. */
  settle(sequence: number): void {
    if (sequence === this.#acknowledged + 1) this.#acknowledged = sequence;
    else this.#answered.add(sequence);
    while (this.#answered.delete(this.#acknowledged + 1)) this.#acknowledged += 1;
  }
}
