/** Removes sagas that ended more than `retentionMs` ago, in batches, and frees their ids. */
import type { Clock } from '@ds/clock';
import type { HistoryStore } from './history-store.ts';
import type { Entry, RunIndex } from './run-index.ts';

export interface RetentionOptions<Tx> {
  readonly histories: HistoryStore<Tx>;
  readonly index: RunIndex<Tx>;
  readonly clock: Clock;
  readonly retentionMs: number;
  /** The workers whose sagas are removed; undefined for all. */
  readonly owners: () => readonly string[] | undefined;
}

/** Sagas removed per sweep, and the minimum interval between sweeps. */
const BATCH_SIZE = 1_000;
const EVERY_MS = 10_000;

export class Retention<Tx> {
  readonly #options: RetentionOptions<Tx>;
  readonly #removals = new Map<string, Promise<boolean>>();
  /** The removals that have failed, perhaps halfway. They must finish before their ids are used. */
  readonly #failed = new Map<string, Entry>();
  /** The number of calls that are about to reuse each id. */
  readonly #holds = new Map<string, number>();
  #nextMs = 0;

  constructor(options: RetentionOptions<Tx>) {
    this.#options = options;
  }

  /**
   * The removal in flight for this id, which repeats a failed one. A new saga must wait for it, or
   * could lose its results.
   */
  removalOf(id: string): Promise<unknown> | undefined {
    const failed = this.#failed.get(id);
    return failed ? this.#remove(failed) : this.#removals.get(id);
  }

  /** Waits for a removal in flight, and starts none for this id until the result is called. */
  async hold(id: string): Promise<() => void> {
    while (this.#removals.has(id) || this.#failed.has(id)) await this.removalOf(id);
    this.#holds.set(id, (this.#holds.get(id) ?? 0) + 1);
    return () => {
      const left = this.#holds.get(id)! - 1;
      if (left > 0) this.#holds.set(id, left);
      else this.#holds.delete(id);
    };
  }

  /**
   * Removes expired sagas. It is driven by saga activity, because a timer would keep an idle
   * process alive.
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
      // If an entire batch must be kept, moves on to the next one.
      while (old.length > 0 && (await this.#removeAll(old)) === 0) {
        old = await index.list({ ...options, after: old.at(-1) });
      }
      const [next] = await index.list({ ...ended, limit: 1 });
      this.#nextMs = Math.max((next?.atMs ?? nowMs) + retentionMs, nowMs + EVERY_MS);
    } catch (error) {
      histories.recordError(error);
    }
  }

  /** @returns the number of removed sagas */
  async #removeAll(entries: readonly Entry[]): Promise<number> {
    const kept = await this.#tryAll(entries);
    // Second pass: a choreography can be removed only after its service sagas.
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
    if (this.#holds.has(id)) return false;
    const running = this.#removals.get(id);
    if (running) return running;
    this.#failed.delete(id);
    // The history goes first, so that an interrupted removal is found again through the index.
    const removal = histories.remove(id, entry.atMs).then(async (isGone) => {
      if (isGone) await index.remove(entry);
      return isGone;
    });
    this.#removals.set(id, removal);
    try {
      return await removal;
    } catch (error) {
      this.#failed.set(id, entry);
      throw error;
    } finally {
      this.#removals.delete(id);
    }
  }
}
