/**
 * A member's side of `connectReplicatedJournal`: answers what clients of the group ask to read.
 *
 * Cost: nothing is kept between two questions. A follower that has read everything asks about once
 * a second.
 */

import { type Clock, systemClock } from '@ds/clock';
import { checkOptions, integer, object, required } from '@ds/internal';
import type { ReadCursor } from '../embedded/page-reader.ts';
import type { ReadOptions } from '../journal.ts';
import { type JournalMachine, MachineReads } from './machine-reads.ts';
import {
  decodeQuery,
  encodeNumber,
  encodePage,
  encodeRecords,
  encodeThrown,
} from './read-messages.ts';

export interface ServeReadsOptions {
  /** That of this member. */
  readonly machine: JournalMachine;
  /** The most bytes of an answer; a record that alone is larger is sent all the same. */
  readonly maxBytes: number;
  /** @default systemClock */
  readonly clock?: Clock | undefined;
}

export interface ServedReads extends Disposable {
  /** Call it when the machine has all that was answered before the question came. */
  answer(question: Uint8Array): Promise<Uint8Array>;
  close(): void;
}

/** Well below the time for which a client waits for an answer. */
const WAIT_MS = 1_000;
/** What slow connections carry in time. */
const MAX_PAGE_BYTES = 2 ** 17;
/** For what stands before the records. */
const HEAD_BYTES = 512;

export function serveReplicatedJournal(options: ServeReadsOptions): ServedReads {
  const given = checkOptions('serveReplicatedJournal', options, {
    machine: required(object<JournalMachine>('a StoreMachine', 'get', 'range', 'onApplied')),
    maxBytes: required(integer(2 * HEAD_BYTES)),
    clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
  });
  const { clock = systemClock, maxBytes } = given;
  const maxPageBytes = Math.min(MAX_PAGE_BYTES, maxBytes - HEAD_BYTES);
  const reads = new MachineReads({ machine: given.machine, clock, maxPageBytes });
  let isClosed = false;

  const page = async (options: ReadOptions, place: ReadCursor | undefined): Promise<Uint8Array> => {
    const reader = reads.pages(options, place);
    let isLate = false;
    const timer = clock.setTimer(WAIT_MS, () => {
      isLate = true;
      void reader.return();
    });
    try {
      const { done, value = [] } = await reader.next();
      if (done) return encodePage(isLate ? 'later' : 'end', reader.place(), []);
      const records = encodeRecords(value, maxPageBytes);
      const last = records.length < value.length ? value[records.length - 1] : undefined;
      return encodePage('more', reader.place(last), records);
    } catch (error) {
      // Another member has the same journal, and tells the rest.
      if (isClosed) return encodePage('later', place, []);
      throw error;
    } finally {
      timer.cancel();
    }
  };

  const answer = async (question: Uint8Array): Promise<Uint8Array> => {
    try {
      const [kind, asked, place] = decodeQuery(question);
      await reads.ready();
      if (kind === 'page') return await page(asked, place);
      return encodeNumber(kind === 'head' ? reads.head(asked) : reads.checkpoint(asked));
    } catch (error) {
      return encodeThrown(error);
    }
  };

  const close = (): void => {
    isClosed = true;
    reads.close();
  };
  return { answer, close, [Symbol.dispose]: close };
}
