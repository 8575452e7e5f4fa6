/**
 * Keeps this process's copies of the ticket streams (store/tickets.ts) up to date. A worker follows the
 * streams of its own sagas. Any other stream is read when `describe` first needs it, and later calls
 * read only what has been added since.
 */

import { NO_LONGER_NEEDED } from '../../store/constants.ts';
import type { HistoryStore } from '../../store/history-store.ts';
import { isRemoved } from '../../store/journal-errors.ts';
import { type Ticket, Tickets } from '../../store/tickets.ts';

export interface TicketListener<Tx> {
  /** A followed stream has been read from its start. */
  onRead(tickets: Tickets<Tx>): void;
  /** Further records of a followed stream have issued, marked or ended these tickets. */
  onChanged(tickets: Tickets<Tx>, changed: readonly Ticket[]): void;
}

/** All of its maps are by the name of a saga. */
export class TicketReader<Tx> {
  readonly #histories: HistoryStore<Tx>;
  readonly #listener: TicketListener<Tx>;
  readonly #closing = new AbortController();
  readonly #loops = new Map<string, Promise<void>>();
  readonly #followed = new Map<string, Tickets<Tx>>();
  readonly #described = new Map<string, Promise<Tickets<Tx>>>();

  constructor(histories: HistoryStore<Tx>, listener: TicketListener<Tx>) {
    this.#histories = histories;
    this.#listener = listener;
  }

  get followed(): ReadonlyMap<string, Tickets<Tx>> {
    return this.#followed;
  }

  /** Follows the tickets of a name until `close`. Repeating the call changes nothing. */
  follow(name: string): void {
    if (!this.#loops.has(name)) this.#loops.set(name, this.#follow(name));
  }

  /** Resolves with a copy that has every record that was stored before the call. */
  async current(name: string): Promise<Tickets<Tx>> {
    for (let followed = this.#followed.get(name); ; followed = undefined) {
      try {
        const tickets = followed ?? (await this.#copyForDescribe(name));
        for await (const changed of tickets.readOn({ follow: false })) {
          if (followed) this.#listener.onChanged(tickets, changed);
        }
        // The followed copy serves the next call.
        if (this.#followed.has(name)) this.#described.delete(name);
        return tickets;
      } catch (error) {
        if (!isRemoved(error)) throw error;
        // A worker has trimmed records that this copy had not read.
        this.#described.delete(name);
      }
    }
  }

  async close(): Promise<void> {
    this.#closing.abort(NO_LONGER_NEEDED);
    this.#described.clear();
    await Promise.all(this.#loops.values());
  }

  /** Concurrent calls share the first read. */
  #copyForDescribe(name: string): Promise<Tickets<Tx>> {
    let copy = this.#described.get(name);
    if (copy === undefined) {
      copy = Tickets.read(this.#histories.journal, name);
      this.#described.set(name, copy);
      // Its callers get the error, and the next call reads again.
      copy.catch(() => this.#described.delete(name));
    }
    return copy;
  }

  async #follow(name: string): Promise<void> {
    const { signal } = this.#closing;
    while (!signal.aborted) {
      try {
        const tickets = await Tickets.read(this.#histories.journal, name, signal);
        this.#followed.set(name, tickets);
        this.#listener.onRead(tickets);

        for await (const changed of tickets.readOn({ follow: true, signal })) {
          this.#listener.onChanged(tickets, changed);
        }
      } catch (error) {
        // Another worker may have trimmed records that this one had not read.
        if (!isRemoved(error) && !signal.aborted) await this.#histories.pause(error);
      }
    }
  }
}
