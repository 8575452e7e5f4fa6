/**
 * Removes the content of deleted rooms. The journal keeps records that a consumer has not handled, and
 * does not remember that their removal was wanted. Such a deletion is therefore noted in a stream, which
 * every server works through when it starts, and then once a minute. The content then goes however the
 * consumer's checkpoint stops holding it, and whichever servers are running by then.
 */
import type { Clock, Timer } from '@ds/clock';
import { malformed } from '../../errors.ts';
import { abortableJournal } from './abortable-journal.ts';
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
  readonly #closing = new AbortController();
  /** The journal for sweeps. Its calls end at the close, unlike those of a user's deletion. */
  readonly #swept: RoomJournal;
  readonly #clock: Clock;
  readonly #onFailure: (error: unknown) => void;
  readonly #afterSweep: (() => Promise<void>) | undefined;
  /** The position of the last note that is known to be done. The journal keeps the newest one. */
  #done = 0;
  #timer: Timer | undefined;
  #isFailing = false;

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
    this.#swept = abortableJournal(journal, this.#closing.signal);
    this.#clock = clock;
    this.#onFailure = onFailure;
    this.#afterSweep = afterSweep;
    this.#schedule();
  }

  /** Resolves when the records are removed, or the note is durable. */
  async erase(erasure: Erasure): Promise<void> {
    if (await remove(this.#journal, erasure)) return;
    const records = [{ type: 'erasure', data: { format: FORMAT, ...erasure } }];
    await this.#journal.append([{ stream: ERASURES, records }]);
  }

  /** Erases what the notes name, and removes the notes that are done. */
  async workThroughNotes(): Promise<void> {
    let isFirst = true;
    for await (const page of this.#swept.read({ stream: ERASURES })) {
      for (const { data, version, position } of page) {
        // The earlier notes are done. They go step by step, because the server may close at any moment.
        if (!isFirst) await this.#swept.retain(ERASURES, { fromVersion: version });
        isFirst = false;

        if (position <= this.#done) continue;
        // A checkpoint that holds this room's records also holds the later deletions.
        if (!(await this.#retry(decodeErasure(data), position))) return;
        this.#done = position;
      }
    }
  }

  /** Abandons a sweep in progress. The next server resumes it. */
  close(): void {
    this.#closing.abort();
    this.#timer?.cancel();
  }

  #schedule(): void {
    if (this.#closing.signal.aborted) return;
    this.#timer = this.#clock.setTimer(INTERVAL_MS, () => {
      void this.#sweep().then(() => this.#schedule());
    });
  }

  async #sweep(): Promise<void> {
    try {
      await this.workThroughNotes();
      await this.#afterSweep?.();
      this.#isFailing = false;
    } catch (error) {
      if (this.#closing.signal.aborted) return;
      const { code, isHistoryLost } = factsOf(error);
      // Another server has removed what this one was reading.
      if (code === 'JOURNAL_REMOVED' && !isHistoryLost) return;
      if (!this.#isFailing) this.#onFailure(error);
      this.#isFailing = true;
      if (code === 'JOURNAL_CLOSED') this.close();
    }
  }

  async #retry(erasure: Erasure, notedAt: number): Promise<boolean> {
    const oldest = await oldestOf(this.#swept, erasure.stream);
    // If the stream was deleted in the journal itself, its versions now belong to another document.
    if (oldest === undefined || oldest.position > notedAt) return true;
    return oldest.version >= erasure.fromVersion || remove(this.#swept, erasure);
  }
}

/** Returns false if a checkpoint holds records back. */
async function remove(journal: RoomJournal, { stream, fromVersion }: Erasure): Promise<boolean> {
  await journal.retain(stream, { fromVersion });
  return ((await oldestOf(journal, stream))?.version ?? fromVersion) >= fromVersion;
}

async function oldestOf(
  journal: RoomJournal,
  stream: string,
): Promise<RoomJournalRecord | undefined> {
  for await (const [oldest] of journal.read({ stream, limit: 1 })) return oldest;
  return undefined;
}
