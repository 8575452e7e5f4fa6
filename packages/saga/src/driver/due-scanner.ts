/**
 * Finds the sagas that are due: those that have slept for long enough, and those that nobody works
 * on. They wait in the index, and are taken up as soon as there is room.
 *
 * It goes through the index from its beginning to its end, and stands still while there is no room.
 * Whoever may have been passed over says so by `missed()`: then it goes through once more. So each
 * saga is looked at once for each time that it had to wait, however many there are.
 */
import type { Clock, Timer } from '@ds/clock';
import { MAX_TIMER_MS, RETRY_MS } from './constants.ts';
import type { Entry, RunIndex } from './run-index.ts';

export interface DueSagaScannerOptions<Tx> {
  readonly index: RunIndex<Tx>;
  readonly clock: Clock;
  /** The programs whose sagas count; undefined for all. */
  readonly owners: () => readonly string[] | undefined;
  /** How many more sagas may be taken up now. */
  readonly freeSlots: () => number;
  readonly isWorkedOn: (id: string) => boolean;
  /** Resolves when the saga takes up room, or has turned out to need none. */
  readonly resume: (entry: Entry) => Promise<void>;
  readonly onError: (error: unknown) => void;
}

/** Entries that are read in one go. */
const PAGE = 1_000;

export class DueSagaScanner<Tx> {
  readonly #options: DueSagaScannerOptions<Tx>;
  /** The way through the index, as far as it has come. */
  #scan: AsyncIterator<Entry> | undefined;
  #hasMissed = true;
  #filling: Promise<void> | undefined;
  #timer: Timer | undefined;
  #wakeAtMs = Number.POSITIVE_INFINITY;
  #isClosed = false;

  constructor(options: DueSagaScannerOptions<Tx>) {
    this.#options = options;
  }

  /** Some saga could not be taken up when it was due. */
  missed(): void {
    this.#hasMissed = true;
  }

  /** There may be room again. */
  fill(): void {
    if (this.#shouldScan()) this.#filling ??= this.#fill();
  }

  #shouldScan(): boolean {
    const mayBeDue = this.#hasMissed || this.#scan !== undefined;
    return mayBeDue && !this.#isClosed && this.#options.freeSlots() > 0;
  }

  /** Looks for sagas that are due, now and whenever a sleep ends. */
  async wake(): Promise<void> {
    const { index, clock, owners } = this.#options;
    this.#wakeAtMs = Number.POSITIVE_INFINITY;
    // First of all: whoever is due until now is found on the way that begins after it.
    this.missed();
    const soon: Entry = { state: 'asleep', atMs: Math.floor(clock.now()) + 1, id: '' };
    try {
      const [next] = await index.list({ state: 'asleep', after: soon, limit: 1, owners: owners() });
      if (next) this.wakeBy(next.atMs);
    } catch (error) {
      this.#reportError(error);
    }
    this.fill();
  }

  /** A saga is to be woken at that time. */
  wakeBy(atMs: number): void {
    if (atMs >= this.#wakeAtMs || this.#isClosed) return;
    this.#wakeAtMs = atMs;
    this.#setTimer();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await this.#filling;
  }

  #setTimer(): void {
    const { clock } = this.#options;
    this.#timer?.cancel();
    // A whole one: what is left of a millisecond may be too short for a timer to notice.
    const leftMs = Math.max(0, Math.ceil(this.#wakeAtMs - clock.now()));
    this.#timer = clock.setTimer(Math.min(MAX_TIMER_MS, leftMs), () => {
      if (clock.now() < this.#wakeAtMs) this.#setTimer();
      else void this.wake();
    });
  }

  #reportError(error: unknown): void {
    this.#options.onError(error);
    this.wakeBy(this.#options.clock.now() + RETRY_MS);
  }

  async #fill(): Promise<void> {
    const { freeSlots: room, resume } = this.#options;
    try {
      while (this.#shouldScan()) {
        await Promise.all((await this.#next(room())).map(resume));
      }
    } catch (error) {
      this.#scan = undefined;
      this.#reportError(error);
    }
    // In the same turn as the last look at the flags, or a call in between would be lost.
    this.#filling = undefined;
  }

  /** At most so many; fewer at the end of the way. */
  async #next(count: number): Promise<readonly Entry[]> {
    if (this.#scan === undefined) {
      this.#hasMissed = false;
      this.#scan = this.#scanIndex();
    }
    const entries: Entry[] = [];
    while (entries.length < count) {
      const { done, value } = await this.#scan.next();
      if (done) {
        this.#scan = undefined;
        break;
      }
      entries.push(value);
    }
    return entries;
  }

  async *#scanIndex(): AsyncGenerator<Entry> {
    const { index, clock, isWorkedOn } = this.#options;
    const owners = this.#options.owners();
    const untilMs = Math.floor(clock.now());
    for (const which of [{ state: 'asleep', untilMs }, { state: 'ready' }] as const) {
      let after: Entry | undefined;
      do {
        const page: readonly Entry[] = await index.list({ ...which, owners, after, limit: PAGE });
        for (const entry of page) if (!isWorkedOn(entry.id)) yield entry;
        after = page.length === PAGE ? page.at(-1) : undefined;
      } while (after);
    }
  }
}
