/**
 * Limits the concurrency of sagas, across all workers. The rule:
 *
 *   A saga begins once fewer than `limit` of those started before it, with its name and key, are
 *   unfinished.
 *
 * Each start appends a *ticket* to one stream per name, and each end cancels it (store/tickets.ts). So
 * that stream lists the unfinished sagas in the order of their starts.
 *
 * Earlier sagas can only end, so once the condition is true, it stays true. A worker can therefore decide
 * it from its own copy of the tickets, however outdated, and needs no lock or counter. It then *admits*
 * the saga, by recording that in its history (core/place.ts). After a crash, the worker that takes over
 * comes to the same decision.
 *
 * Cost: one following read for each limited name. A waiting saga costs a ticket in memory, and no query.
 */
import type { RunCore } from '../core/run-core.ts';
import { runOf } from '../core/run-identity.ts';
import { SagaError } from '../definition/errors.ts';
import { isTransient } from '../store/history-store.ts';
import { isRemoved } from '../store/journal-errors.ts';
import { type Ticket, Tickets, ticketEndWrite } from '../store/tickets.ts';
import { takeover } from './takeover.ts';
import type { Worker } from './worker.ts';

/** Thousands of concurrent reads would delay the heartbeat. */
const MAX_CONCURRENT_ADMISSIONS = 32;

export class ConcurrencyLimits<Tx> {
  readonly #worker: Worker<Tx>;
  readonly #closing = new AbortController();
  /** These three are by the name of a saga. */
  #limits: ReadonlyMap<string, number> = new Map();
  readonly #following = new Map<string, Promise<void>>();
  readonly #tickets = new Map<string, Tickets<Tx>>();
  /** The tickets whose sagas this worker has admitted, or has found to be admitted. */
  readonly #served = new WeakSet<Ticket>();
  readonly #trims = new Set<Promise<void>>();
  /** The live workers at the last heartbeat. */
  #view = '';

  constructor(worker: Worker<Tx>) {
    this.#worker = worker;
  }

  /** Call it when the worker has opened, or has replaced its definitions. */
  onNewCode(): void {
    this.#limits = this.#worker.definitions.limits;
    for (const name of this.#limits.keys()) {
      if (!this.#following.has(name)) this.#following.set(name, this.#follow(name));
    }
    this.onHeartbeat();
  }

  /** This worker may have inherited tickets, or have failed to serve one. */
  onHeartbeat(): void {
    const { name, peers } = this.#worker.ownership;
    const view = JSON.stringify([name, peers.map((peer) => peer.name)]);
    for (const tickets of this.#tickets.values()) {
      if (view !== this.#view) this.#recheckAdmitted(tickets);
      void this.#serve(tickets, tickets.keys());
    }
    this.#view = view;
  }

  /** This worker has appended the end of a run, and so need not wait until it reads that record. */
  onEnded(core: RunCore): void {
    const tickets = this.#tickets.get(core.definition.name);
    if (tickets?.end(core).length) void this.#serve(tickets, [core.place!.key]);
  }

  /**
   * Another process has appended to the history of a saga. If that was 0.11.0 abandoning it, the ticket
   * was not ended, and would block its key forever. `#admit` checks for that, and ends the ticket.
   */
  onHistoryAppend(id: string): void {
    for (const tickets of this.#tickets.values()) {
      const ticket = tickets.of(id);
      const isDue = ticket && this.#mayBegin(tickets, ticket.key).includes(ticket);
      if (isDue) void this.#admit(tickets, ticket);
    }
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.all([...this.#following.values(), ...this.#trims]);
  }

  async #follow(name: string): Promise<void> {
    const { histories } = this.#worker;
    const { signal } = this.#closing;
    while (!signal.aborted) {
      try {
        const tickets = await Tickets.read(histories.journal, name, signal);
        this.#tickets.set(name, tickets);
        void this.#serve(tickets, tickets.keys());
        this.#trim(tickets);

        for await (const changed of tickets.follow(signal)) {
          void this.#serve(tickets, new Set(changed.map(({ key }) => key)));
          // Otherwise all workers would trim at the same moment. A page changes nothing if it has only
          // the ends that this worker has appended itself.
          const [ticket] = changed;
          if (ticket === undefined || this.#isResponsibleFor(tickets, ticket)) this.#trim(tickets);
        }
      } catch (error) {
        // Another worker may have trimmed records that this one had not read.
        if (!isRemoved(error) && !signal.aborted) await histories.pause(error);
      }
    }
  }

  #trim(tickets: Tickets<Tx>): void {
    const trim = tickets
      .trim()
      .catch(this.#worker.histories.recordError)
      .finally(() => this.#trims.delete(trim));
    this.#trims.add(trim);
  }

  /** The rule of the header: the oldest `limit` tickets of a key. Their sagas may have begun already. */
  #mayBegin(tickets: Tickets<Tx>, key: string): Ticket[] {
    return tickets.first(key, this.#limits.get(tickets.saga) ?? 0);
  }

  /**
   * True unless another live worker owns the ticket's saga. Any worker could safely admit it, so this
   * only avoids duplicate work.
   */
  #isResponsibleFor({ saga: name }: Tickets<Tx>, { owner, version }: Ticket): boolean {
    const saga = { owner, definition: { name, version } };
    return this.#worker.ownership.currentOwnerOf(saga) === undefined;
  }

  /**
   * Makes `#serve` check again the admitted sagas that others wait behind. One may have been abandoned
   * without ending its ticket (see `onHistoryAppend`), and the worker that was notified may have died.
   */
  #recheckAdmitted(tickets: Tickets<Tx>): void {
    for (const key of tickets.keys()) {
      const holders = this.#mayBegin(tickets, key);
      if (holders.length === tickets.countOf(key)) continue;
      for (const ticket of holders) this.#served.delete(ticket);
    }
  }

  /** Admits the sagas of these keys that may begin. Never rejects. */
  async #serve(tickets: Tickets<Tx>, keys: Iterable<string>): Promise<void> {
    const due = [...keys]
      .flatMap((key) => this.#mayBegin(tickets, key))
      .filter((ticket) => !this.#served.has(ticket) && this.#isResponsibleFor(tickets, ticket));
    for (const ticket of due) this.#served.add(ticket);

    // The concurrent loops share this iterator, so each ticket is served once.
    const remaining = due.values();
    const work = async (): Promise<void> => {
      for (const ticket of remaining) await this.#admit(tickets, ticket);
    };
    const length = Math.min(due.length, MAX_CONCURRENT_ADMISSIONS);
    await Promise.all(Array.from({ length }, work));
  }

  /** Records that a ticket's saga is admitted, or ends a ticket that has outlived its saga. Never rejects. */
  async #admit(tickets: Tickets<Tx>, ticket: Ticket): Promise<void> {
    const { histories } = this.#worker;
    while (!this.#worker.isClosing) {
      try {
        if (await this.#tryToAdmit(ticket)) return;
        // The saga in memory may be outdated, so only the stored history proves an end.
        // If it shows none, a later `#serve` tries again.
        if (!(await this.#hasEnded(ticket))) return void this.#served.delete(ticket);
        if (tickets.of(ticket.id) !== ticket) return;
        await histories.journal.append([ticketEndWrite(tickets.saga, ticket)]);
        return;
      } catch (error) {
        if (!isTransient(error)) {
          // The next heartbeat, or new code, tries again.
          this.#served.delete(ticket);
          return histories.recordError(error);
        }
        await histories.pause(error);
      }
    }
  }

  /** Returns whether the ticket's run is unfinished, and is now admitted. Repeating it is harmless. */
  async #tryToAdmit(ticket: Ticket): Promise<boolean> {
    const { ownership } = this.#worker;
    let isUnfinished = false;
    try {
      await this.#worker.append(ticket.id, (core) => {
        isUnfinished = core.run === ticket.run && core.ending === undefined;
        if (!isUnfinished || core.place?.isHeld) return [];
        return [...takeover(ownership, core), { type: 'admitted', concurrencyKey: ticket.key }];
      });
    } catch (error) {
      if (!(error instanceof SagaError && (await this.#hasEnded(ticket)))) throw error;
      return false;
    }
    return isUnfinished;
  }

  /** Needs no replay, because an operator can abandon a saga that does not replay. */
  async #hasEnded({ id, run }: Ticket): Promise<boolean> {
    let hasEnded = true;
    try {
      for await (const { event } of this.#worker.histories.read(id)) {
        if (event.type === 'started') hasEnded = runOf(event) !== run;
        if (event.type === 'finished' || event.type === 'abandoned') hasEnded = true;
      }
    } catch (error) {
      if (error instanceof SagaError && error.code === 'SAGA_NOT_FOUND') return true;
      throw error;
    }
    return hasEnded;
  }
}
