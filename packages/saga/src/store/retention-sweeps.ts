/**
 * Decides when expired sagas are removed, and how fast. retention.ts removes each one.
 *
 * A *sweep* removes the sagas that had expired when it began. It lists them in *batches*, and removes
 * one *slice* of a batch at a time. The calls of a live saga therefore wait for at most one slice's,
 * and every removal ends long before its lease does. A slice is large enough to share its commits,
 * which lets a sweep outpace the sagas that end meanwhile.
 *
 * What is due follows from the index alone. Opening waits for one batch, and closing for the batch in
 * progress, so that a process that lives for a second also does its share.
 */
import { type Clock, sleep } from '@ds/clock';
import { MAX_SKEW_MS } from './constants.ts';
import type { HistoryStore } from './history-store.ts';
import type { Entry, RunIndex } from './run-index.ts';

/** The names of workers; undefined for all. */
type Owners = readonly string[] | undefined;

export interface RetentionOptions<Tx> {
  readonly histories: HistoryStore<Tx>;
  readonly index: RunIndex<Tx>;
  readonly clock: Clock;
  readonly retentionMs: number;
  /** Whether other workers may share the journal. */
  readonly isShared: boolean;
  /** The workers whose sagas are removed. */
  readonly owners: () => Owners;
  /** How long other services need the sagas of one of those. */
  readonly minRetentionMs: (owner: string) => number;
}

const BATCH_SIZE = 1_000;
const SLICE_SIZE = 250;
/** The minimum interval between the starts of two sweeps. */
const EVERY_MS = 10_000;
/** A journal in memory never waits for the event loop, so a sweep yields to it after this long. */
const YIELD_AFTER_MS = 10;
/** While closing, no slice begins after this long. */
const LAST_SLICE_MS = 1_000;

export class RetentionSweeps<Tx> {
  readonly #options: RetentionOptions<Tx>;
  readonly #remove: (entry: Entry) => Promise<boolean>;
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
  /** Monotonic times. */
  #yieldAtMs = 0;
  #stopAtMs = Number.POSITIVE_INFINITY;

  /** @param remove resolves to false if the saga must be kept for now */
  constructor(options: RetentionOptions<Tx>, remove: (entry: Entry) => Promise<boolean>) {
    this.#options = options;
    this.#remove = remove;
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

  /** Lets the batch in progress finish, unless that takes long. */
  async close(): Promise<void> {
    const { clock } = this.#options;
    this.sweepInherited();
    this.#closing.abort();
    this.#stopAtMs = clock.monotonic() + LAST_SLICE_MS;
    await this.#running;
  }

  #hasStopped(): boolean {
    return this.#options.clock.monotonic() >= this.#stopAtMs;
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
    } while (this.#isDueAgain && !this.#hasStopped());
    this.#running = undefined;
  }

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
      await this.#removeUntil(confirmedMs - retentionMs, group);
      if (this.#hasStopped()) return;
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

  /** Removes the sagas that had ended by `untilMs`. */
  async #removeUntil(untilMs: number, owners: Owners): Promise<void> {
    const options = { state: 'ended', owners, untilMs, limit: BATCH_SIZE } as const;
    let after: Entry | undefined;
    let hasRemovedAny = false;
    while (!this.#hasStopped()) {
      const batch = await this.#options.index.list({ ...options, after });
      const kept = await this.#removeInSlices(batch);
      const hasRemoved = kept.length < batch.length;
      // Second pass: a choreography can be removed only after its service sagas.
      if (hasRemoved) await this.#removeInSlices(kept);

      if (batch.length < BATCH_SIZE || (hasRemoved && this.#closing.signal.aborted)) return;
      // Old sagas that must be kept are passed over. A later batch of such sagas is probably too young
      // (inbox-retention.ts), as are all after it. If not, the next sweep passes over it.
      if (hasRemovedAny && !hasRemoved) return;
      if (hasRemoved) this.#onOpened?.();
      hasRemovedAny ||= hasRemoved;
      after = batch.at(-1);
      await this.#yieldIfDue();
    }
  }

  /** @returns the sagas that must be kept for now */
  async #removeInSlices(entries: readonly Entry[]): Promise<readonly Entry[]> {
    const kept: Entry[] = [];
    for (let at = 0; at < entries.length && !this.#hasStopped(); at += SLICE_SIZE) {
      const slice = entries.slice(at, at + SLICE_SIZE);
      const outcomes = await Promise.allSettled(slice.map(this.#remove));

      // One saga that cannot be removed must not keep the others. If all fail, the journal is down.
      const errors = outcomes.flatMap((each) => (each.status === 'rejected' ? [each.reason] : []));
      if (errors.length === SLICE_SIZE) throw errors[0];
      if (errors.length > 0) this.#options.histories.recordError(errors[0]);
      for (const [nth, outcome] of outcomes.entries()) {
        if (outcome.status === 'fulfilled' && !outcome.value) kept.push(slice[nth]!);
      }

      if (at + SLICE_SIZE < entries.length) await this.#yieldIfDue();
    }
    return kept;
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
