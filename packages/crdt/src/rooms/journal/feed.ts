/**
 * A server's one live reader of the journal. It reads the records of all rooms, so an idle server
 * costs the database one poll however many rooms it has open, and a busy one reads many rooms'
 * edits per query. The price is that each server also reads the rooms that it has not loaded.
 *
 * Invariant: after `start` has resolved, every later record is passed on in order, or `skipped` is
 * called after it was appended.
 */
import type { Clock } from '@ds/clock';
import { backoffMs, SharedTimer, Waiters } from '@ds/internal';
import { MAX_INTERVAL_MS, Pacer } from './pacer.ts';
import { CATEGORY, factsOf, type RoomJournal, type RoomJournalRecord } from './room-journal.ts';

const FIRST_RETRY_MS = 100;
const MAX_RETRY_MS = 2_000;
/** Longer than a journal's timeouts, so a read that lasted this long was working. */
const STABLE_MS = 60_000;
/** A shorter outage, such as a restart of the database, is not worth disconnecting clients. */
const OUTAGE_MS = 5_000;
/** How long a room waits for the next page before it reads for itself. */
const PAGE_WAIT_MS = 3 * MAX_INTERVAL_MS;
/** A reader that is further behind than this skips to the end, and leaves the reading to the rooms. */
const MAX_BACKLOG_RECORDS = 2_000;
const MAX_BACKLOG_BYTES = 2 ** 24;

/** Says that records were removed before the feed had read them. */
export interface Gap {
  /** Whether records that were read before are gone too. */
  readonly isHistoryLost: boolean;
  /**
   * The unread records that the journal still has, oldest first, or undefined if they are too many.
   * Removal keeps a stream's newest record, so every stream that was extended is among them.
   */
  readonly backlog: readonly RoomJournalRecord[] | undefined;
}

export interface FeedListener {
  /** Must not throw. */
  record(record: RoomJournalRecord): void;
  skipped(gap: Gap): void;
  /** Called once per outage. */
  failed(error: unknown): void;
  /** Called after each failed read while {@link Feed.outage} is set. */
  cutOff(): void;
}

export class Feed {
  readonly reads: Pacer;
  /** The last error, while the journal has been unreadable for some time. */
  outage: { readonly error: unknown } | undefined;
  #failingSinceMs: number | undefined;
  readonly #journal: RoomJournal;
  readonly #clock: Clock;
  readonly #pause: Waiters;
  readonly #listener: FeedListener;
  readonly #ending: AbortController = new AbortController();
  #nextPage: { readonly promise: Promise<boolean>; readonly timer: SharedTimer } | undefined;
  #settleNextPage: (hasCome: boolean) => void = () => {};
  #isHurried = false;
  #position = 0;
  #passed = 0;
  #recordedAt = 0;

  constructor(journal: RoomJournal, clock: Clock, listener: FeedListener) {
    this.#journal = journal;
    this.#clock = clock;
    this.#pause = new Waiters(clock);
    this.reads = new Pacer(clock);
    this.#listener = listener;
  }

  /** The journal's time as of the newest record. It is never ahead of the journal's clock. */
  now(): number {
    return this.#recordedAt;
  }

  /** The position up to which the listener has had every record, or was told of the gap. */
  get passed(): number {
    return this.#passed;
  }

  /** Resolves after the next page was passed on, or to false if that takes long. */
  nextPage(): Promise<boolean> {
    if (this.#isHurried) return Promise.resolve(false);
    this.#nextPage ??= {
      promise: new Promise((resolve) => {
        this.#settleNextPage = resolve;
      }),
      timer: new SharedTimer(this.#clock, PAGE_WAIT_MS, () => this.#endPageWait(false)),
    };
    this.#nextPage.timer.check();
    return this.#nextPage.promise;
  }

  /** Makes {@link nextPage} wait no more. */
  hurry(): void {
    this.#isHurried = true;
    this.#endPageWait(false);
  }

  /** Starts reading at the end of the journal. Call it again only after a rejection. */
  async start(): Promise<void> {
    await this.#seekEnd();
    void this.#follow();
  }

  /** Counts a failed read towards an {@link outage}, which lasts until the feed reads again. */
  noteFailure(error: unknown): void {
    const nowMs = this.#clock.monotonic();
    this.#failingSinceMs ??= nowMs;
    const isFinal = factsOf(error).code === 'JOURNAL_CLOSED';
    if (!isFinal && nowMs - this.#failingSinceMs < OUTAGE_MS) return;

    this.outage = { error };
    this.#listener.cutOff();
  }

  close(): void {
    this.#ending.abort();
    this.reads.close();
    this.#pause.check();
    this.#pause.close(this.#ending.signal.reason);
  }

  #endPageWait(hasCome: boolean): void {
    this.#nextPage?.timer.cancel();
    this.#nextPage = undefined;
    this.#settleNextPage(hasCome);
  }

  async #readNewest(): Promise<RoomJournalRecord | undefined> {
    const startMs = this.#clock.monotonic();
    let newest: RoomJournalRecord | undefined;
    for await (const page of this.#journal.read({ category: CATEGORY, reverse: true, limit: 1 })) {
      newest = page[0];
    }
    // The time of a live read includes waiting, so a server that never appends has only this sample.
    this.reads.observe(this.#clock.monotonic() - startMs);
    return newest;
  }

  async #seekEnd(): Promise<void> {
    const newest = await this.#readNewest();
    this.#position = newest?.position ?? 0;
    this.#recordedAt = newest?.recordedAt ?? 0;
  }

  /** Moves past a gap. A forward read cannot cross it, so this reads backwards from the end. */
  async #skip(isHistoryLost: boolean): Promise<Gap> {
    const backlog = isHistoryLost ? undefined : await this.#readBacklog();
    const newest = backlog?.at(-1);
    if (newest === undefined) {
      await this.#seekEnd();
      return { isHistoryLost, backlog: undefined };
    }
    this.#position = newest.position;
    this.#recordedAt = newest.recordedAt;
    return { isHistoryLost, backlog };
  }

  async #readBacklog(): Promise<RoomJournalRecord[] | undefined> {
    const records: RoomJournalRecord[] = [];
    let bytes = 0;
    const range = { category: CATEGORY, reverse: true, limit: MAX_BACKLOG_RECORDS };
    for await (const page of this.#journal.read(range)) {
      for (const record of page) {
        if (record.position <= this.#position) return records.reverse();
        const { data } = record;
        bytes += data instanceof Uint8Array ? data.length : JSON.stringify(data ?? null).length;
        if (records.push(record) === MAX_BACKLOG_RECORDS || bytes > MAX_BACKLOG_BYTES) {
          return undefined;
        }
      }
    }
    return records.reverse();
  }

  async #follow(): Promise<void> {
    const { signal } = this.#ending;
    let gap: { readonly isHistoryLost: boolean } | undefined;
    for (let failures = 0; !signal.aborted; failures += 1) {
      const startMs = this.#clock.monotonic();
      try {
        if (gap !== undefined) {
          this.#listener.skipped(await this.#skip(gap.isHistoryLost));
          gap = undefined;
        } else if (this.#failingSinceMs !== undefined) {
          // A live read of a quiet journal yields nothing, and so would not show the recovery.
          await this.#readNewest();
        }
        this.#failingSinceMs = undefined;
        this.outage = undefined;
        this.#passed = this.#position;
        const live = { category: CATEGORY, after: this.#position, follow: true, signal };
        for await (const page of this.#journal.read(live)) {
          failures = 0;
          for (const record of page) {
            this.#position = record.position;
            this.#recordedAt = record.recordedAt;
            this.#listener.record(record);
          }
          this.#passed = this.#position;
          this.#endPageWait(true);
          await this.reads.wait();
        }
      } catch (error) {
        if (signal.aborted) return;
        if (this.#clock.monotonic() - startMs > STABLE_MS) failures = 0;
        const { code, isHistoryLost = false } = factsOf(error);
        if (code === 'JOURNAL_REMOVED') gap ??= { isHistoryLost };
        // A single failure is usually a lost connection, which the next read replaces.
        else if (failures === 1 || code === 'JOURNAL_CLOSED') this.#listener.failed(error);
        this.noteFailure(error);
        if (code === 'JOURNAL_CLOSED') return;
      }
      const deadline = this.#clock.monotonic() + backoffMs(failures, FIRST_RETRY_MS, MAX_RETRY_MS);
      if (!signal.aborted) await this.#pause.until(() => signal.aborted, { deadline });
    }
  }
}
