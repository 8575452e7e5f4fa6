/**
 * Tells the other workers, and later ones, which sagas have begun, so that they need not load them.
 *
 * Every record of a ticket stream costs each worker a read. Most sagas end soon, and their ends say
 * enough. So a ticket is marked only if its saga is unfinished `MARK_DELAY_MS` after its admission, and
 * one append then marks all that have begun since. A mark that is lost costs one load of its saga.
 */
import type { Clock } from '@ds/clock';
import { DeadlineTimer } from '@ds/internal';
import type { Ticket, Tickets } from '../../store/tickets.ts';

export const MARK_DELAY_MS = 500;

export class TicketMarks<Tx> {
  readonly #clock: Clock;
  readonly #track: (write: Promise<void>) => void;
  readonly #timer: DeadlineTimer;
  /** Oldest first. */
  #unmarked: { readonly tickets: Tickets<Tx>; readonly ticket: Ticket; readonly dueMs: number }[] =
    [];

  /** @param track receives each append */
  constructor(clock: Clock, track: (write: Promise<void>) => void) {
    this.#clock = clock;
    this.#track = track;
    this.#timer = new DeadlineTimer(clock, (nowMs) => this.#writeIfDue(nowMs));
  }

  /** Requires that the saga's admission is durable, because no worker admits a marked ticket. */
  add(tickets: Tickets<Tx>, ticket: Ticket): void {
    const dueMs = this.#clock.monotonic() + MARK_DELAY_MS;
    this.#unmarked.push({ tickets, ticket, dueMs });
    this.#timer.set(dueMs);
  }

  /** Writes the remaining marks, or a process that lives for a moment would never write any. */
  close(): void {
    this.#timer.cancel();
    this.#writeIfDue(Number.POSITIVE_INFINITY);
  }

  /** Returns when to look again. */
  #writeIfDue(nowMs: number): number {
    this.#unmarked = this.#unmarked.filter(({ tickets, ticket }) => tickets.has(ticket));
    const [oldest] = this.#unmarked;
    if (oldest !== undefined && oldest.dueMs > nowMs) return oldest.dueMs;

    const unmarked = this.#unmarked.splice(0);
    for (const tickets of new Set(unmarked.map((each) => each.tickets))) {
      const own = unmarked.filter((each) => each.tickets === tickets);
      this.#track(tickets.mark(own.map(({ ticket }) => ticket)));
    }
    return Number.POSITIVE_INFINITY;
  }
}
