/**
 * Removes the content of deleted rooms. The journal keeps records that a consumer has not handled, and
 * does not remember that their removal was wanted. Such a deletion is therefore noted in a stream, which
 * every server works through once a minute. The content then goes however the consumer's checkpoint
 * stops holding it, and whichever servers are running by then.
 */
import type { Clock, Timer } from '@ds/clock';
import { malformed } from '../../errors.ts';
import { checkFormat, FORMAT } from './records.ts';
import { ERASURES, factsOf, type RoomJournal, type RoomJournalRecord } from './room-journal.ts';

const INTERVAL_MS = 60_000;

/** The records of `stream` below `fromVersion` are those of a deleted room. */
export interface Erasure {
  readonly stream: string;
  readonly fromVersion: number;
}

export function decodeErasure(data: unknown): Erasure {
  const { format, stream, fromVersion } = (data ?? {}) as Record<string, unknown>;
  checkFormat(format);
  if (typeof stream !== 'string' || !Number.isSafeInteger(fromVersion)) {
    throw malformed('invalid erasure');
  }
  return { stream, fromVersion: fromVersion as number };
}

export class Eraser {
  readonly #journal: RoomJournal;
  readonly #clock: Clock;
  readonly #onFailure: (error: unknown) => void;
  readonly #afterSweep: (() => Promise<void>) | undefined;
  /** The position of the last note that is known to be done. The journal keeps the newest one. */
  #done = 0;
  #timer: Timer | undefined;
  #sweeping: Promise<void> | undefined;
  #isFailing = false;
  #isClosed = false;

  /**
   * @param onFailure called once per outage
   * @param afterSweep further cleanup, which shares the sweep's timer and its handling of failures
   */
  constructor(
    journal: RoomJournal,
    clock: Clock,
    onFailure: (error: unknown) => void,
    afterSweep?: () => Promise<void>,
  ) {
    this.#journal = journal;
    this.#clock = clock;
    this.#onFailure = onFailure;
    this.#afterSweep = afterSweep;
    this.#schedule();
  }

  /** Resolves when the records are removed, or the note is durable. */
  async erase(erasure: Erasure): Promise<void> {
    if (await this.#remove(erasure)) return;
    const records = [{ type: 'erasure', data: { format: FORMAT, ...erasure } }];
    await this.#journal.append([{ stream: ERASURES, records }]);
  }

  /** Brings the first sweep forward, for a server that closes before it is due. Never rejects. */
  sweepOnce(): Promise<void> | undefined {
    if (this.#sweeping !== undefined) return undefined;
    this.#timer?.cancel();
    this.#sweeping = this.#sweep();
    return this.#sweeping;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await this.#sweeping;
  }

  #schedule(): void {
    if (this.#isClosed) return;
    this.#timer = this.#clock.setTimer(INTERVAL_MS, () => {
      this.#sweeping = this.#sweep().then(() => this.#schedule());
    });
  }

  async #sweep(): Promise<void> {
    try {
      const fromVersion = await this.#workThroughNotes();
      if (fromVersion > 1) await this.#journal.retain(ERASURES, { fromVersion });
      await this.#afterSweep?.();
      this.#isFailing = false;
    } catch (error) {
      const { code, isHistoryLost } = factsOf(error);
      // Another server has removed what this one was reading.
      if (code === 'JOURNAL_REMOVED' && !isHistoryLost) return;
      if (!this.#isFailing) this.#onFailure(error);
      this.#isFailing = true;
      this.#isClosed ||= code === 'JOURNAL_CLOSED';
    }
  }

  /** Returns the version of the first note to keep, or 0 if none can go. */
  async #workThroughNotes(): Promise<number> {
    let fromVersion = 0;
    let notes = 0;
    for await (const page of this.#journal.read({ stream: ERASURES })) {
      for (const { data, version, position } of page) {
        if (notes++ > 0) fromVersion = version;
        if (position <= this.#done) continue;
        // A checkpoint that holds this room's records also holds the later deletions.
        if (this.#isClosed || !(await this.#retry(decodeErasure(data), position))) {
          return fromVersion;
        }
        this.#done = position;
      }
    }
    return fromVersion;
  }

  async #retry(erasure: Erasure, notedAt: number): Promise<boolean> {
    const oldest = await this.#oldestOf(erasure.stream);
    // If the stream was deleted in the journal itself, its versions now belong to another document.
    if (oldest === undefined || oldest.position > notedAt) return true;
    return oldest.version >= erasure.fromVersion || this.#remove(erasure);
  }

  /** Returns false if a checkpoint holds records back. */
  async #remove({ stream, fromVersion }: Erasure): Promise<boolean> {
    await this.#journal.retain(stream, { fromVersion });
    return ((await this.#oldestOf(stream))?.version ?? fromVersion) >= fromVersion;
  }

  async #oldestOf(stream: string): Promise<RoomJournalRecord | undefined> {
    for await (const [oldest] of this.#journal.read({ stream, limit: 1 })) return oldest;
    return undefined;
  }
}
