/**
 * Holds back the timeout of a wait for a signal until the workers have applied the requests that
 * transactions have sent to that saga (requests.ts).
 *
 * A direct signal is in its saga's inbox when the call resolves. One that a transaction has committed
 * is still on its way there, so an empty inbox does not show that nobody has signalled in time. A
 * saga's *watermark* is a time before which every committed request to it has been applied.
 *
 * 1. A saga whose deadline has passed calls `hold`.
 * 2. The request reader lists the sagas that are *behind*: a committed request has yet to reach them.
 *    The watermark of all others moves to the time of that list. All held sagas share one such round.
 * 3. A held saga that is behind waits for its own requests, and then its watermark moves too.
 * 4. The saga is released, and reads its inbox again.
 *
 * Invariant: a wait times out only on a read of its inbox that began when the watermark had passed
 * its deadline (run/inbox-view.ts).
 *
 * Cost: nothing until a wait for a signal is overdue.
 */
import type { Clock } from '@ds/clock';
import type { RequestBarrier } from '../../run/late-signals.ts';
import { CLOCK_SKEW_MS } from '../../store/constants.ts';

/** The requests that were committed before `atMs`, and may not have been applied. */
export interface RequestBacklog {
  readonly atMs: number;
  /** By saga: the position in the journal of its last such request. */
  readonly positions: ReadonlyMap<string, number>;
}

/** What the barrier needs of the request reader. Both calls resolve with undefined if it was closed. */
export interface RequestProgress {
  backlog(): Promise<RequestBacklog | undefined>;
  untilApplied(id: string, position: number): Promise<true | undefined>;
}

/** A period in which timeouts were held back. */
interface Delay {
  readonly fromMs: number;
  toMs?: number;
}

/** By then, the sagas that a delay has held have been resumed. */
const DELAY_KEPT_MS = 600_000;

export class TimeoutBarrier implements RequestBarrier {
  readonly #clock: Clock;
  readonly #release: (ids: ReadonlySet<string>) => void;
  /** The sagas in step 2, and those in step 3. */
  #awaitingRound = new Set<string>();
  readonly #awaitingOwn = new Set<string>();
  /** That of the sagas which are not behind. */
  #watermarkMs = 0;
  /** The watermarks of the others. */
  #behind = new Map<string, number>();
  /** The current delays, and the recent ones that took longer than clocks may differ. */
  readonly #delays = new Set<Delay>();
  /** Undefined while the worker is opening, or is replacing its definitions. */
  #reader: RequestProgress | undefined;
  #isInRound = false;

  /** @param release continues sagas, which may call `hold` again if their deadline is later */
  constructor(clock: Clock, release: (ids: ReadonlySet<string>) => void) {
    this.#clock = clock;
    this.#release = release;
  }

  /** The number of sagas that are held. */
  get size(): number {
    return this.#awaitingRound.size + this.#awaitingOwn.size;
  }

  watermarkOf(id: string): number {
    // After the clock was set back, the watermarks would cover commits that are still to come.
    if (this.#watermarkMs > this.#clock.now()) {
      this.#watermarkMs = 0;
      this.#behind.clear();
    }
    return this.#behind.get(id) ?? this.#watermarkMs;
  }

  wasDelaying(atMs: number): boolean {
    for (const { fromMs, toMs = this.#clock.now() } of this.#delays) {
      const isLong = toMs - fromMs > CLOCK_SKEW_MS;
      if (isLong && fromMs <= atMs && atMs <= toMs + CLOCK_SKEW_MS) return true;
    }
    return false;
  }

  attach(reader: RequestProgress): void {
    this.#reader = reader;
    void this.#runRounds();
  }

  hold(id: string): void {
    if (this.#awaitingOwn.has(id)) return;
    this.#awaitingRound.add(id);
    void this.#runRounds();
  }

  /** Step 2. */
  async #runRounds(): Promise<void> {
    if (this.#isInRound) return;
    this.#isInRound = true;
    while (this.#reader && this.#awaitingRound.size > 0) {
      const reader: RequestProgress = this.#reader;
      const backlog = await this.#delayedBy(reader.backlog());
      if (backlog !== undefined) this.#advance(reader, backlog);
      else if (this.#reader === reader) this.#reader = undefined;
    }
    this.#isInRound = false;
  }

  #advance(reader: RequestProgress, { atMs, positions }: RequestBacklog): void {
    this.#behind = new Map(Array.from(positions.keys(), (id) => [id, this.watermarkOf(id)]));
    this.#watermarkMs = atMs;
    for (const delay of this.#delays) {
      if ((delay.toMs ?? atMs) < atMs - DELAY_KEPT_MS) this.#delays.delete(delay);
    }

    const released = new Set<string>();
    const ownWaits: Promise<void>[] = [];
    for (const id of this.#awaitingRound) {
      const position = positions.get(id);
      if (position === undefined) released.add(id);
      else ownWaits.push(this.#awaitOwn(reader, id, position, atMs));
    }
    if (ownWaits.length > 0) void this.#delayedBy(Promise.all(ownWaits));
    this.#awaitingRound = new Set();
    this.#release(released);
  }

  /** Step 3. Later requests are not awaited, so a steady stream of them cannot prevent a timeout. */
  async #awaitOwn(
    reader: RequestProgress,
    id: string,
    position: number,
    atMs: number,
  ): Promise<void> {
    this.#awaitingOwn.add(id);
    const isApplied = await reader.untilApplied(id, position);
    this.#awaitingOwn.delete(id);
    if (!isApplied) return this.hold(id);

    if (this.#behind.has(id)) this.#behind.set(id, Math.min(atMs, this.#watermarkMs));
    this.#release(new Set([id]));
  }

  async #delayedBy<T>(waiting: Promise<T>): Promise<T> {
    const delay: Delay = { fromMs: this.#clock.now() };
    this.#delays.add(delay);
    const result = await waiting;
    delay.toMs = this.#clock.now();
    if (delay.toMs - delay.fromMs <= CLOCK_SKEW_MS) this.#delays.delete(delay);
    return result;
  }
}
