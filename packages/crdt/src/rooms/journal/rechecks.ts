/**
 * Passes on the other servers' requests to call `access` again, each once.
 *
 * Invariant: a room takes a record only after every request that precedes it in the journal was passed
 * on, so a user whose access was withdrawn sees no later change. The feed reads in that order anyway.
 * A room that gets ahead of the feed, by reading its stream or by appending, calls `catchUp` first.
 */
import { factsOf, type RoomJournal, type RoomJournalRecord, SIGNALS } from './room-journal.ts';
import { SharedRead } from './shared-read.ts';

export interface RechecksListener {
  /** Takes a record of the type `recheck`. Must not throw. */
  requested(record: RoomJournalRecord): void;
  /** Called if signals were removed unread. Any of them may have been a request. */
  missed(): void;
}

const BEGINNING = { version: 0, position: 0 } as const;

export class Rechecks {
  readonly #journal: RoomJournal;
  readonly #listener: RechecksListener;
  readonly #reads: SharedRead = new SharedRead(() => this.#readOn());
  /** The newest signal that was taken. */
  #last: Pick<RoomJournalRecord, 'version' | 'position'> = BEGINNING;

  constructor(journal: RoomJournal, listener: RechecksListener) {
    this.#journal = journal;
    this.#listener = listener;
  }

  /** Passes over the existing signals. Every call of `access` that counts must come after it. */
  async seekEnd(): Promise<void> {
    let newest: RoomJournalRecord | undefined;
    for await (const page of this.#journal.read({ stream: SIGNALS, reverse: true, limit: 1 })) {
      newest = page[0];
    }
    this.#last = newest ?? BEGINNING;
  }

  /** Starts over, because the journal has lost records and may use their numbers again. */
  reset(): void {
    this.#last = BEGINNING;
  }

  /** The version of the newest signal that was taken. */
  get version(): number {
    return this.#last.version;
  }

  /** Whether signals before this one are unread. */
  lacksSignalsBefore({ version }: RoomJournalRecord): boolean {
    return version > this.#last.version + 1;
  }

  /** Takes a signal, and ignores one that was taken before. */
  take(record: RoomJournalRecord): void {
    if (record.position <= this.#last.position) return;
    const { type, version, position } = record;
    this.#last = { version: type === '$deleted' ? 0 : version, position };
    if (type === 'recheck') this.#listener.requested(record);
  }

  /** Passes on every request that was appended before the call. */
  catchUp(): Promise<void> {
    return this.#reads.run();
  }

  async #readOn(): Promise<void> {
    try {
      for await (const page of this.#journal.read({ stream: SIGNALS, after: this.#last.version })) {
        for (const record of page) this.take(record);
      }
    } catch (error) {
      if (factsOf(error).code !== 'JOURNAL_REMOVED') throw error;
      await this.seekEnd();
      this.#listener.missed();
    }
  }
}
