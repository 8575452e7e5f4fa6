/**
 * Finds the tickets that admission alone (concurrency-limits.ts) would leave in their queue forever.
 *
 *     fault                                               remedy
 *     a saga has ended, but its ticket has not            end the ticket
 *     no worker has the version of a waiting saga         park the saga, so that an operator sees it
 *     sagas wait under a limit that was rolled back       read their tickets too, which parks them
 *
 * Each remedy is a *check*, which reads from the journal. This class only collects the checks in `checks`,
 * and its caller runs them. Each ticket is checked once, and again when a worker has come or gone.
 */
import { LinkedQueue } from '@ds/internal';
import type { Ticket, Tickets } from '../../store/tickets.ts';
import type { Worker } from '../execution/worker.ts';
import { isCodeLost } from '../parking/whole-saga-parking.ts';
import type { TicketReader } from './ticket-reader.ts';
import type { WaitingSagas } from './waiting-sagas.ts';

export class TicketUpkeep<Tx> {
  readonly checks: LinkedQueue<() => Promise<void>> = new LinkedQueue();
  readonly #worker: Worker<Tx>;
  readonly #sagas: WaitingSagas<Tx>;
  readonly #reader: TicketReader<Tx>;
  /** The tickets whose sagas were seen unfinished, or have a check for that. */
  #verified = new WeakSet<Ticket>();
  /** The tickets whose sagas are parked, or have a check that parks them. */
  #parked = new WeakSet<Ticket>();

  constructor(worker: Worker<Tx>, sagas: WaitingSagas<Tx>, reader: TicketReader<Tx>) {
    this.#worker = worker;
    this.#sagas = sagas;
    this.#reader = reader;
  }

  /** A worker that has gone may have taken its checks with it, or the last copy of some code. */
  onWorkersChanged(): void {
    this.#verified = new WeakSet();
    this.#parked = new WeakSet();
    this.checks.push(() => this.#followRemovedLimits());
  }

  isVerified(ticket: Ticket): boolean {
    return this.#verified.has(ticket);
  }

  /** The caller has just seen that the ticket's saga is unfinished. */
  noteVerified(ticket: Ticket): void {
    this.#verified.add(ticket);
  }

  /** Ends the ticket if its saga has ended. A stored ticket may have outlived its saga. */
  verify(tickets: Tickets<Tx>, ticket: Ticket): void {
    this.#verified.add(ticket);
    this.checks.push(async () => void (await this.#sagas.endIfFinished(tickets, ticket)));
  }

  /**
   * Parks the sagas without code before their turn has come, so that an operator sees all of them. Only
   * workers that share a journal do this, because they resume those sagas when the code is back. With an
   * embedded store, each would need a `retry`, even after a script that had only some of the definitions.
   */
  parkBacklogWithoutCode(tickets: Tickets<Tx>): void {
    for (const version of tickets.versions()) {
      if (!isCodeLost(this.#worker, { name: tickets.saga, version })) continue;
      for (const ticket of tickets.ofVersion(version)) this.park(ticket);
    }
  }

  /** Parks a saga whose version no worker has. No scan would, because none finds a waiting saga. */
  park(ticket: Ticket): void {
    if (ticket.hasBegun || this.#parked.has(ticket)) return;
    // Its owner may only be restarting.
    if (!this.#worker.ownership.isLongGone(ticket.owner)) return;

    this.#parked.add(ticket);
    this.checks.push(async () => {
      if (!(await this.#sagas.park(ticket))) this.#parked.delete(ticket);
    });
  }

  /** After a rollback, sagas may wait under a limit that none of this worker's versions has. */
  async #followRemovedLimits(): Promise<void> {
    const { definitions, histories } = this.#worker;
    for (const name of await definitions.storedNamesWithLimit(histories.journal)) {
      // Another name belongs to another service, or to the application whose store a script has opened.
      if (definitions.hasName(name)) this.#reader.follow(name);
    }
  }
}
