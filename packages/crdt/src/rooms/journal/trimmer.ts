/**
 * Removes obsolete records from the journal, 15 to 30 seconds after they became obsolete. The delay
 * lets the other servers read them first: a server that misses a room's record must load the room
 * again, and one that misses a signal must call `access` for all its clients.
 *
 * A removal that fails or is lost in a crash costs only space. The next one in that stream covers it.
 * Signals contain users' presence and must go even if none follows, so they are also swept: when a
 * server starts, and periodically.
 */
import type { Clock, Timer } from '@ds/clock';
import { abortableJournal } from './abortable-journal.ts';
import { type RoomJournal, SIGNALS } from './room-journal.ts';

const DELAY_MS = 15_000;
/** The most signals that a starting server reads to find an old one. */
const MAX_SIGNALS_SEARCHED = 10_000;

export class Trimmer {
  readonly #journal: RoomJournal;
  readonly #closing = new AbortController();
  /** The journal for sweeps. Its calls end at the close. */
  readonly #swept: RoomJournal;
  readonly #clock: Clock;
  readonly #onFailure: (error: unknown) => void;
  /** The first version to keep in each stream: at the next tick, and at the one after it. */
  #due: Map<string, number> = new Map();
  #later: Map<string, number> = new Map();
  #timer: Timer | undefined;
  #running: Promise<void> = Promise.resolve();

  constructor(journal: RoomJournal, clock: Clock, onFailure: (error: unknown) => void) {
    this.#journal = journal;
    this.#swept = abortableJournal(journal, this.#closing.signal);
    this.#clock = clock;
    this.#onFailure = onFailure;
  }

  schedule(stream: string, fromVersion: number): void {
    this.#later.set(stream, Math.max(fromVersion, this.#later.get(stream) ?? 0));
    this.#setTimer();
  }

  /** Schedules the removal of signals that a shutdown, a failure or a checkpoint has left behind. */
  async sweepSignals(): Promise<void> {
    const versions: number[] = [];
    for await (const page of this.#swept.read({ stream: SIGNALS, reverse: true, limit: 2 })) {
      for (const { version } of page) versions.push(version);
    }
    if (versions.length > 1) this.schedule(SIGNALS, Math.max(...versions));
  }

  /** Removes the signals that were already past the delay when the newest one was recorded. */
  async trimOldSignals(): Promise<void> {
    const newestFirst = { stream: SIGNALS, reverse: true, limit: MAX_SIGNALS_SEARCHED };
    let newestMs: number | undefined;
    for await (const page of this.#swept.read(newestFirst)) {
      for (const { recordedAt, version } of page) {
        newestMs ??= recordedAt;
        if (newestMs - recordedAt < 2 * DELAY_MS) continue;
        await this.#swept.retain(SIGNALS, { fromVersion: version + 1 });
        return;
      }
    }
  }

  /**
   * Drops the pending removal in one room's stream, or in those of all rooms. A stream that the journal
   * has deleted or lost uses its versions again, so the removal would cut another document.
   */
  cancel(stream?: string): void {
    for (const pending of [this.#due, this.#later]) {
      for (const each of stream === undefined ? pending.keys() : [stream]) {
        if (each !== SIGNALS) pending.delete(each);
      }
    }
  }

  /** Trims the rooms now. Signals are left to the other servers, which are still reading them. */
  close(): Promise<void> {
    this.#closing.abort();
    this.#timer?.cancel();
    const all = new Map([...this.#due, ...this.#later]);
    all.delete(SIGNALS);
    return this.#trim(all);
  }

  #setTimer(): void {
    if (this.#closing.signal.aborted) return;
    this.#timer ??= this.#clock.setTimer(DELAY_MS, () => {
      this.#timer = undefined;
      void this.#trim(this.#due);
      [this.#due, this.#later] = [this.#later, new Map()];
      if (this.#due.size > 0) this.#setTimer();
    });
  }

  #trim(streams: ReadonlyMap<string, number>): Promise<void> {
    this.#running = this.#running.then(async () => {
      try {
        for (const [stream, fromVersion] of streams) {
          await this.#journal.retain(stream, { fromVersion });
        }
      } catch (error) {
        this.#onFailure(error);
      }
    });
    return this.#running;
  }
}
