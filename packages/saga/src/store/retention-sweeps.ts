/**
 * Decides when expired sagas are removed. A *sweep* (sweep.ts) finds them, and retention.ts removes each.
 *
 * The rule: a sweep is due when the oldest ended saga in the index has expired, or when this worker has
 * inherited sagas. Nothing else is remembered, so a process that lives for a second also does its share:
 * opening waits for the first batch of a sweep, and closing for the batch in progress.
 */
import { type Clock, sleep } from '@ds/clock';
import type { Shutdown } from '@ds/internal';
import { MAX_SKEW_MS, NO_LONGER_NEEDED } from './constants.ts';
import type { HistoryStore } from './history-store.ts';
import type { Entry, RunIndex } from './run-index.ts';
import { type Sweeper, sweepUntil } from './sweep.ts';

/** The names of workers; undefined for all. */
type Owners = readonly string[] | undefined;

export interface RetentionOptions<Tx> {
  readonly histories: HistoryStore<Tx>;
  readonly index: RunIndex<Tx>;
  readonly clock: Clock;
  readonly retentionMs: number;
  /** Bounds the sweep that is in progress when the sagas close. */
  readonly shutdown: Shutdown;
  /** Whether other workers may share the journal. */
  readonly isShared: boolean;
  /** The workers whose sagas are removed. */
  readonly owners: () => Owners;
  /** How long other services need the sagas of one of those. */
  readonly minRetentionMs: (owner: string) => number;
}

/** The minimum interval between the starts of two sweeps. */
const EVERY_MS = 10_000;
/** A journal in memory never waits for the event loop, so a sweep yields to it after this long. */
const YIELD_AFTER_MS = 10;

export class RetentionSweeps<Tx> {
  readonly #options: RetentionOptions<Tx>;
  readonly #sweeper: Sweeper;
  readonly #closing = new AbortController();
  #running: Promise<void> | undefined;
  /** Whether another sweep has become due during the one in progress. */
  #isDueAgain = false;
  /** The start of the latest sweep, and the earliest time for the next. */
  #sweptMs = 0;
  #nextMs = 0;
  /** The owners at the start of the latest sweep. */
  #sweptOwners: ReadonlySet<string> | undefined;
  /** Set while `open` waits. */
  #onOpened: (() => void) | undefined;
  /** When the sweep next yields to the event loop, by the monotonic clock. */
  #yieldAtMs = 0;

  /** @param remove resolves to false if the saga must be kept for now */
  constructor(options: RetentionOptions<Tx>, remove: (entry: Entry) => Promise<boolean>) {
    this.#options = options;
    this.#sweeper = {
      index: options.index,
      remove,
      onError: options.histories.recordError,
      mayContinue: () => options.shutdown.mayBeginWork,
      onProgress: () => {
        this.#onOpened?.();
        return !this.#closing.signal.aborted;
      },
      pause: () => this.#yieldIfDue(),
    };
  }

  /** Begins the first sweep, and waits for its first batch. */
  async open(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#onOpened = resolve;
      void Promise.resolve(this.sweep()).then(resolve);
    });
    this.#onOpened = undefined;
  }

  /**
   * Begins a sweep if one is due, and returns the one in progress, which never rejects. It is driven by
   * saga activity, because a timer would keep an idle process alive.
   */
  sweep(): Promise<void> | undefined {
    const nowMs = this.#options.clock.now();
    // A clock that was ahead during the last sweep must not postpone this one.
    if (nowMs < this.#sweptMs || nowMs >= this.#nextMs) this.#begin();
    return this.#running;
  }

  /**
   * Sweeps if this worker has inherited sagas, as after every deploy. They may expire long before the
   * next sweep, whose time was planned without them.
   */
  sweepInherited(): void {
    const swept = this.#sweptOwners;
    if (swept && this.#options.owners()?.some((name) => !swept.has(name))) this.#begin();
  }

  /** Resolves when the batch in progress has finished, or `shutdown` has stopped it. */
  async close(): Promise<void> {
    this.sweepInherited();
    this.#closing.abort(NO_LONGER_NEEDED);
    await this.#running;
  }

  #begin(): void {
    if (this.#closing.signal.aborted) return;
    this.#isDueAgain = true;
    this.#running ??= this.#run();
  }

  async #run(): Promise<void> {
    do {
      this.#isDueAgain = false;
      await this.#sweepOnce().catch(this.#options.histories.recordError);
    } while (this.#isDueAgain && this.#sweeper.mayContinue());
    this.#running = undefined;
  }

  /** Removes what has expired, and plans the next sweep. */
  async #sweepOnce(): Promise<void> {
    const { clock, index } = this.#options;
    const nowMs = clock.now();
    const owners = this.#options.owners();
    const groups = this.#byRetention(owners);
    this.#sweptMs = nowMs;
    this.#nextMs = nowMs + EVERY_MS;
    this.#sweptOwners = new Set(owners);
    this.#yieldAtMs = clock.monotonic() + YIELD_AFTER_MS;

    const confirmedMs = await this.#confirmed(nowMs);
    let nextExpiryMs = Number.POSITIVE_INFINITY;
    for (const [retentionMs, group] of groups) {
      await sweepUntil(this.#sweeper, { untilMs: confirmedMs - retentionMs, owners: group });
      if (!this.#sweeper.mayContinue()) return;
      const [oldest] = await index.list({ state: 'ended', owners: group, limit: 1 });
      nextExpiryMs = Math.min(nextExpiryMs, Math.min(oldest?.atMs ?? nowMs, nowMs) + retentionMs);
    }
    this.#nextMs = Math.max(nextExpiryMs, this.#nextMs);
  }

  /** Groups owners by how long their sagas are kept. */
  #byRetention(owners: Owners): ReadonlyMap<number, Owners> {
    const { retentionMs, minRetentionMs } = this.#options;
    if (owners === undefined) return new Map([[retentionMs, undefined]]);
    const groups = new Map<number, string[]>();
    for (const owner of owners) {
      const keptMs = Math.max(retentionMs, minRetentionMs(owner));
      if (!groups.has(keptMs)) groups.set(keptMs, []);
      groups.get(keptMs)!.push(owner);
    }
    return groups;
  }

  /** `nowMs`, or the time of a shared journal if that is far behind. Heartbeats keep it current. */
  async #confirmed(nowMs: number): Promise<number> {
    const { histories, isShared } = this.#options;
    const journalMs = isShared ? (await histories.last())?.recordedAt : undefined;
    return journalMs !== undefined && nowMs > journalMs + MAX_SKEW_MS ? journalMs : nowMs;
  }

  /** Opening and closing wait for no timer, which a test's clock might never fire. */
  async #yieldIfDue(): Promise<void> {
    const { clock } = this.#options;
    if (this.#onOpened !== undefined || clock.monotonic() < this.#yieldAtMs) return;
    // Rejects only when the sagas close.
    await sleep(clock, 1, this.#closing.signal).catch(() => {});
    this.#yieldAtMs = clock.monotonic() + YIELD_AFTER_MS;
  }
}
