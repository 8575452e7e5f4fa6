/** Forgets sagas that ended long ago: some at a time, now and then. Their ids are free again. */
import type { Clock } from '@ds/clock';
import type { HistoryStore } from './history-store.ts';
import type { Entry, RunIndex } from './run-index.ts';

export interface RetentionOptions<Tx> {
  readonly histories: HistoryStore<Tx>;
  readonly index: RunIndex<Tx>;
  readonly clock: Clock;
  readonly retentionMs: number;
  /** The programs whose sagas it forgets; undefined for all. */
  readonly owners: () => readonly string[] | undefined;
}

/** How many are removed in one go, and how long the next go waits. */
const BATCH_SIZE = 1_000;
const EVERY_MS = 10_000;

export class Retention<Tx> {
  readonly #options: RetentionOptions<Tx>;
  readonly #removals = new Map<string, Promise<boolean>>();
  #nextMs = 0;

  constructor(options: RetentionOptions<Tx>) {
    this.#options = options;
  }

  /** Resolves when nothing of the old saga is in the way of a new one with its id. */
  async freed(id: string): Promise<void> {
    // A new one would lose its results together with the old one.
    if (this.#removals.has(id)) await this.#removals.get(id);
  }

  /**
   * Removes what is due. There is no timer for it: that would keep a program alive which has
   * nothing else to do.
   */
  async sweep(): Promise<void> {
    const { index, clock, retentionMs, histories } = this.#options;
    const ended = { state: 'ended', owners: this.#options.owners() } as const;
    const nowMs = clock.now();
    if (nowMs < this.#nextMs) return;
    this.#nextMs = nowMs + EVERY_MS;
    try {
      const options = { ...ended, untilMs: nowMs - retentionMs, limit: BATCH_SIZE };
      let old = await index.list(options);
      // Those behind them have their turn, too, where all of these have to stay.
      while (old.length > 0 && (await this.#removeAll(old)) === 0) {
        old = await index.list({ ...options, after: old.at(-1) });
      }
      const [next] = await index.list({ ...ended, limit: 1 });
      this.#nextMs = Math.max((next?.atMs ?? nowMs) + retentionMs, nowMs + EVERY_MS);
    } catch (error) {
      histories.recordError(error);
    }
  }

  /** @returns how many are gone */
  async #removeAll(entries: readonly Entry[]): Promise<number> {
    const kept = await this.#tryAll(entries);
    // A choreography goes after its services.
    const left = kept.length < entries.length ? await this.#tryAll(kept) : kept;
    return entries.length - left.length;
  }

  async #tryAll(entries: readonly Entry[]): Promise<readonly Entry[]> {
    const gone = await Promise.all(entries.map((entry) => this.#remove(entry)));
    return entries.filter((_, i) => !gone[i]);
  }

  async #remove(entry: Entry): Promise<boolean> {
    const { histories, index } = this.#options;
    const { id } = entry;
    // First the history: whatever is cut off after that is found in the index again.
    const removal = histories.remove(id).then(async (isGone) => {
      if (isGone) await index.remove(entry);
      return isGone;
    });
    this.#removals.set(id, removal);
    const isGone = await removal;
    // Not when it has failed: it is tried again, and must not meet a new saga.
    this.#removals.delete(id);
    return isGone;
  }
}
