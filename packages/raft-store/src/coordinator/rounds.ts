/**
 * Decides when one process sends its batches, for all shards of a store together. A *round* is the
 * set of batches that are sent at the same moment.
 *
 * As in Nagle's algorithm, operations leave immediately if none is in flight, and otherwise when
 * those have returned. So a lone caller is not delayed, and many callers share their log entries.
 * The batches of a round leave in one turn, so on each member they also share frames and a sync.
 * Reads have rounds of their own, and share the messages that confirm their leaders.
 *
 * If a round takes twice as long as usual, the next one starts without waiting for the missing
 * replies. A slow shard therefore delays the others only once, and briefly.
 */
import type { Clock, Timer } from '@ds/clock';

export interface Round {
  readonly startMs: number;
  inFlight: number;
}

export interface Sender {
  /** Sends what it can. It increments `inFlight` for each batch, and later calls `returned`. */
  flush(round: Round): void;
}

const MIN_WAIT_MS = 2;
const MAX_WAIT_MS = 50;
/** Enough for the callers of the last batch to resume, and so to join the next round. */
const RESUME_MICROTASKS = 8;
const DONE = Promise.resolve();

export class Rounds {
  readonly #clock: Clock;
  readonly #due = new Set<Sender>();
  readonly #joining = new Set<Sender>();
  #current: Round | undefined;
  #usualMs = MIN_WAIT_MS;
  #timer: Timer | undefined;
  /** The microtasks until the next round starts; 0 if none is scheduled. */
  #countdown = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @param isFull whether more operations would not fit into its next batch */
  request(sender: Sender, isFull = false): void {
    this.#due.add(sender);
    const round = this.#current;
    if (round === undefined || isFull) this.#schedule(1);
    else if (this.#timer === undefined && this.#countdown === 0) {
      const limitMs = Math.min(MAX_WAIT_MS, Math.max(MIN_WAIT_MS, 2 * this.#usualMs));
      const leftMs = Math.max(0, round.startMs + limitMs - this.#clock.monotonic());
      this.#timer = this.#clock.setTimer(leftMs, () => this.#start());
    }
  }

  /** Includes `sender` in the next round, but does not cause a round to start. */
  join(sender: Sender): void {
    this.#joining.add(sender);
  }

  returned(round: Round): void {
    if (--round.inFlight > 0) return;
    const tookMs = Math.min(MAX_WAIT_MS, this.#clock.monotonic() - round.startMs);
    this.#usualMs += (tookMs - this.#usualMs) / 4;
    if (round !== this.#current) return;
    this.#current = undefined;
    if (this.#due.size > 0) this.#schedule(RESUME_MICROTASKS);
  }

  close(): void {
    this.#timer?.cancel();
  }

  #schedule(microtasks: number): void {
    if (this.#countdown > 0) return;
    this.#countdown = microtasks;
    void DONE.then(this.#countDown);
  }

  readonly #countDown = (): void => {
    if (--this.#countdown > 0) void DONE.then(this.#countDown);
    else this.#start();
  };

  #start(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    const round: Round = { startMs: this.#clock.monotonic(), inFlight: 0 };
    const senders = [...this.#due, ...this.#joining];
    this.#joining.clear();
    this.#due.clear();
    for (const sender of senders) sender.flush(round);
    this.#current = round.inFlight > 0 ? round : undefined;
  }
}
