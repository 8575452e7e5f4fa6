/**
 * The server side of `connectReplicatedJournal`: handles read queries from cluster clients.
 *
 * Cost: no state between queries. A live reader that has caught up polls about once a second.
 */

import { type Clock, systemClock } from '@ds/clock';
import { CLOCK, checkOptions, integer, object, required } from '@ds/internal';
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

/** Options of {@link serveReplicatedJournal}. */
export interface ServeReadsOptions {
  /** This member's state machine. */
  readonly machine: JournalMachine;
  /** Response size limit, at least 1,024. A single larger record is still sent. */
  readonly maxBytes: number;
  /** Drives timeouts. @default systemClock */
  readonly clock?: Clock | undefined;
}

/** The handle that {@link serveReplicatedJournal} returns. */
export interface ServedReads extends Disposable {
  /** Handles a query. Call it after a ReadIndex, so that the read is linearizable. */
  answer(question: Uint8Array): Promise<Uint8Array>;
  /** Stops serving. The state machine stays open. */
  close(): void;
}

/** Duration of a long poll, well below the client's request timeout. */
const WAIT_MS = 1_000;
/** Small enough to cross a slow connection within the timeout. */
const MAX_PAGE_BYTES = 2 ** 17;
/** Reserved for the response header. */
const HEAD_BYTES = 512;

/** Answers, on a member, the queries that {@link connectReplicatedJournal} sends. */
export function serveReplicatedJournal(options: ServeReadsOptions): ServedReads {
  const given = checkOptions('serveReplicatedJournal', options, {
    machine: required(object<JournalMachine>('a KvStateMachine', 'get', 'range', 'onApplied')),
    maxBytes: required(integer(2 * HEAD_BYTES)),
    clock: CLOCK,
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
      // The client continues at another member.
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
