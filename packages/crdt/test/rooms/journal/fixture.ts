/** A journal and a clock for the tests of one part of the protocol at a time. */
import { ManualClock } from '@ds/clock/memory';
import { Semaphore } from '@ds/internal';
import type { JournalLogPorts } from '../../../src/rooms/journal/journal-log.ts';
import { EMPTY_PIECE, encodePiece, type Piece } from '../../../src/rooms/journal/records.ts';
import type { RoomJournalRecord } from '../../../src/rooms.ts';
import { MemoryJournal } from '../memory-journal.ts';

/** The stream of the room 'a'. */
export const STREAM = 'crdt-rooms/room/a';

export class Fixture {
  readonly clock: ManualClock = new ManualClock();
  readonly journal: MemoryJournal = new MemoryJournal();
  readonly failures: unknown[] = [];
  readonly failed = (error: unknown): void => void this.failures.push(error);

  ports(more: Partial<JournalLogPorts> = {}): JournalLogPorts {
    const { journal, clock } = this;
    return {
      journal,
      clock,
      random: Math.random,
      reads: new Semaphore(6),
      order: undefined,
      pruneAfterMs: undefined,
      journalTime: journal,
      trim: () => {},
      ...more,
    };
  }

  /** Appends synchronously, as another server would between two steps of this one. */
  append(stream: string, type: string, data: unknown = {}): RoomJournalRecord {
    void this.journal.append([{ stream, records: [{ type, data }] }]);
    return this.journal.records.at(-1)!;
  }

  /** Appends a record to the room 'a'. */
  put(type: string, body: string | Uint8Array = '', piece: Partial<Piece> = {}): RoomJournalRecord {
    const bytes = typeof body === 'string' ? new TextEncoder().encode(body) : body;
    return this.append(STREAM, type, encodePiece({ ...EMPTY_PIECE, bytes, ...piece }));
  }

  types(stream: string = STREAM): string[] {
    return this.journal.records.filter((each) => each.stream === stream).map(({ type }) => type);
  }

  /** Delays each page of the live reads until the returned function is called. */
  stallFeed(): () => void {
    const read = this.journal.read.bind(this.journal);
    let resume = (): void => {};
    const resumed = new Promise<void>((resolve) => (resume = resolve));
    this.journal.read = async function* (options) {
      if (options.follow) await resumed;
      yield* read(options);
    };
    return resume;
  }

  async pass(ms = 0, isDone: () => boolean = () => false): Promise<void> {
    const { clock } = this;
    const endMs = clock.monotonic() + ms;
    await new Promise(setImmediate);
    while (clock.monotonic() < endMs && !isDone()) {
      clock.advance(Math.min(endMs, clock.nextDeadline) - clock.monotonic());
      await new Promise(setImmediate);
    }
  }

  /** Runs the clock until `promise` settles, and fails instead of hanging if it does not. */
  async settle<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const note = (): void => void (isSettled = true);
    promise.then(note, note);
    await this.pass(10_000, () => isSettled);
    if (!isSettled) throw new Error('the promise is still pending');
    return promise;
  }
}
