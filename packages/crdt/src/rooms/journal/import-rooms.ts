/** Copies the rooms of a store to a journal. Each room is one atomic entry, so a rerun resumes. */
import type { Clock } from '@ds/clock';
import { recoveringClock } from '@ds/clock/internal';
import {
  byteStore,
  CLOCK,
  callable,
  checkOptions,
  equalBytes,
  keyValueStore,
  required,
  Semaphore,
} from '@ds/internal';
import { runToCompletion } from '../../document/history/cooperative-scheduling.ts';
import { CrdtError } from '../../errors.ts';
import { documentIdOf } from '../document-identity.ts';
import { isCheckpointOutdated } from '../server-document.ts';
import { type RoomStore, roomNamesIn, StoreLog } from '../store-log.ts';
import { JournalLog, type JournalLogPorts } from './journal-log.ts';
import { JOURNAL, type RoomJournal } from './room-journal.ts';
import { StaleRoom } from './stream-cursor.ts';

/** The options of {@link importRooms}. */
export interface ImportRoomsOptions {
  /** The store of a stopped room server. It is only read. */
  readonly store: RoomStore | { handOver(): RoomStore };
  /** The journal that the new servers share. */
  readonly journal: RoomJournal;
  /** The source of timers. @default systemClock */
  readonly clock?: Clock | undefined;
  /** Returns a number in [0, 1), for the ids of large records. @default Math.random */
  readonly random?: (() => number) | undefined;
}

/** The result of {@link importRooms}. */
export interface ImportedRooms {
  /** The number of rooms that were written to the journal. */
  readonly imported: number;
  /** The number of rooms that the journal already had, or that were since deleted there. */
  readonly skipped: number;
}

/**
 * Copies every room of a store to a journal, with its identity and history, so that clients continue
 * where they were. Run it after stopping the old server and before starting the new ones. It is
 * idempotent: a second call adds only what the journal lacks.
 *
 * @throws {CrdtError} `CRDT_DIVERGED` if some rooms are corrupt, or the journal has other documents
 *   under their names. All other rooms have then been imported, and the `cause` is a `Map` from the
 *   name of each failed room to its error.
 * @example
 * ```ts
 * const { imported } = await importRooms({ store, journal });
 * ```
 */
export async function importRooms(options: ImportRoomsOptions): Promise<ImportedRooms> {
  const given = checkOptions<ImportRoomsOptions>('importRooms', options, {
    store: required(keyValueStore()),
    journal: required(JOURNAL),
    clock: CLOCK,
    random: callable,
  });
  const store = byteStore(given.store);
  const { journal, clock = recoveringClock(), random = Math.random } = given;
  const ports: JournalLogPorts = {
    journal,
    clock,
    random,
    reads: new Semaphore(1),
    order: undefined,
    pruneAfterMs: undefined,
    journalTime: clock,
    // The first server that loads a room trims it.
    trim: () => {},
  };
  const result = { imported: 0, skipped: 0 };
  const failures = new Map<string, CrdtError>();
  for (const name of [...roomNamesIn(store)]) {
    try {
      const source = new StoreLog(store, name, { pruneAfterMs: undefined, clock });
      result[await importRoom(name, source, ports)] += 1;
    } catch (error) {
      if (!(error instanceof CrdtError)) throw error;
      failures.set(name, error);
    }
  }
  if (failures.size === 0) return result;
  const list = [...failures].slice(0, 10).map(([name, { message }]) => `'${name}' (${message})`);
  throw new CrdtError(
    'CRDT_DIVERGED',
    `${failures.size} of the rooms could not be imported: ${list.join(', ')}; the store still has them`,
    { cause: failures },
  );
}

async function importRoom(
  name: string,
  source: StoreLog,
  ports: JournalLogPorts,
): Promise<keyof ImportedRooms> {
  const identity = documentIdOf(source.document, source.document.version());
  for (;;) {
    const target = new JournalLog(name, ports);
    try {
      await target.load();
      if (target.isDeleted || source.isEmpty) return 'skipped';
      if (!equalBytes(target.durableIdentity ?? identity, identity)) {
        throw new CrdtError('CRDT_DIVERGED', 'the journal has another document of this name');
      }
      if (target.isEmpty && source.mark !== undefined) target.adoptMark(source.mark);
      target.apply(source.document.updateSince(target.document.version()));
      if (!target.isChanged) return 'skipped';
      if (isCheckpointOutdated(target.document)) runToCompletion(target.renewCheckpoint());
      await target.save();
      return 'imported';
    } catch (error) {
      // A server or a second import wrote first, so compare again.
      if (!(error instanceof StaleRoom)) throw error;
    } finally {
      await target.close();
    }
  }
}
