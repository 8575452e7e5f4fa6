/**
 * Extends the order of a worker's line (slot-pool.ts) to the sagas that wait in other workers. Without it, a
 * paid job would wait for its busy owner while the other workers run free jobs.
 *
 * 1. Each heartbeat of a worker *offers* the first sagas of its line.
 * 2. The others put these into their own lines, and steal one when its turn comes there (work-stealing.ts).
 * 3. A thief's next record names what it has *taken*, so that the owner offers further sagas instead.
 *
 * Heartbeats are seconds apart. So if a saga with a priority is offered or taken, that is sent in a record
 * of its own. Sagas without one cost no append.
 *
 * All this is only a hint. The history decides who runs a saga, and the scan (due-scanner.ts) puts a saga back
 * that its owner has wrongly dropped from its line.
 */
import type { Timer } from '@ds/clock';
import type { Offers } from '../../run/ownership.ts';
import type { Worker } from '../execution/worker.ts';
import type { SlotLine, Waiting } from './slot-pool.ts';

/** A record offers this many sagas of each name. */
const OFFERS_PER_NAME = 16;
/** News is collected for this long before it is sent. */
const DELAY_MS = 200;

export class OfferExchange<Tx> {
  readonly #worker: Worker<Tx>;
  readonly #line: SlotLine;
  readonly #leaseMs: number;
  readonly #onOffers: () => void;
  /** By worker, the entries of this worker's line that it has last offered. */
  readonly #received = new Map<string, readonly Waiting[]>();
  /** The ids that this worker has last offered. */
  #sent: ReadonlySet<string> = new Set();
  #taken: Waiting[] = [];
  #timer: Timer | undefined;

  /** @param onOffers called when offers have joined the line */
  constructor(worker: Worker<Tx>, line: SlotLine, leaseMs: number, onOffers: () => void) {
    this.#worker = worker;
    this.#line = line;
    this.#leaseMs = leaseMs;
    this.#onOffers = onOffers;
  }

  /** Step 1. Call it once for each record that is sent. */
  nextRecord(): Offers {
    const offers = this.#worker.runs.isClosing ? [] : this.#line.front(OFFERS_PER_NAME);
    const taken = this.#taken.splice(0).map(({ id }) => id);
    this.#sent = new Set(offers.map(({ id }) => id));
    return { ...(offers.length > 0 && { offers }), ...(taken.length > 0 && { taken }) };
  }

  /** Step 2, for a record of another worker. It replaces the earlier offers of that worker. */
  onRecord(worker: string, { offers = [], taken = [] }: Offers): void {
    this.#withdraw(worker);
    for (const id of taken) this.#line.remove(id);
    if (taken.some((id) => this.#sent.has(id))) this.sendNewsSoon();

    // An offer counts as started one lease later. Otherwise all workers would race for the oldest sagas,
    // which their owners are about to run anyway.
    const sagas = offers
      .filter(({ name }) => this.#worker.definitions.hasName(name))
      .map((offer) => ({ ...offer, rankMs: offer.rankMs + this.#leaseMs, isOffer: true }));
    if (sagas.length === 0) return;

    this.#received.set(worker, sagas);
    for (const saga of sagas) this.#line.join(saga);
    this.#onOffers();
  }

  /**
   * Call it when an own entry has left the line. That entry may be outdated, as after a takeover of this
   * worker, and has then kept the new owner's offer out of the line.
   */
  restoreOfferOf(id: string): void {
    for (const sagas of this.#received.values()) {
      const offer = sagas.find((each) => each.id === id);
      if (offer) this.#line.join(offer);
    }
  }

  /** Step 3. */
  onTaken(saga: Waiting): void {
    this.#taken.push(saga);
    if (saga.hasPriority) this.sendNewsSoon();
  }

  /** Forgets the offers of the workers that have gone. */
  onHeartbeat(): void {
    for (const worker of this.#received.keys()) {
      if (!this.#worker.ownership.peers.some(({ name }) => name === worker)) this.#withdraw(worker);
    }
  }

  /** Sends a record shortly, if the other workers then lack news of a saga with a priority. */
  sendNewsSoon(): void {
    const { clock, ownership, runs, isShared } = this.#worker;
    if (!isShared || runs.isClosing) return;
    this.#timer ??= clock.setTimer(DELAY_MS, () => {
      this.#timer = undefined;
      // A worker without a lease must stay silent, because each record of its stream delays a takeover.
      const maySend = ownership.peers.length > 0 && ownership.holdsLease();
      if (maySend && this.#hasNews()) void ownership.sendOffers?.();
    });
  }

  close(): void {
    this.#timer?.cancel();
  }

  #hasNews(): boolean {
    const unsent = this.#line.front(OFFERS_PER_NAME).filter(({ id }) => !this.#sent.has(id));
    return [...unsent, ...this.#taken].some(({ hasPriority }) => hasPriority);
  }

  #withdraw(worker: string): void {
    for (const saga of this.#received.get(worker) ?? []) this.#line.leave(saga);
    this.#received.delete(worker);
  }
}
