/**
 * A checkpointed consumer of the rooms' changes.
 *
 * Invariant: the checkpoint passes a record only after `handle` has completed a call for its room
 * that began after the record was durable, or the room was reported as corrupt. The journal keeps
 * the records after the checkpoint. A deletion that directly follows another changes nothing, and
 * needs no call.
 *
 * A call covers its room up to a version of the stream, and the records up to there cause no other.
 * The lag is therefore about one call per busy room, however many edits they get.
 */
import { argument, callable, type Fields, flag, required, signal, word } from '@ds/internal';
import type { DocumentSchema } from '../../document/api/options.ts';
import { record as aRecord, type ValueOf } from '../../document/fields/schema.ts';
import type { HostedRoom } from '../hosted-room.ts';
import type { JournalLog } from './journal-log.ts';
import {
  CATEGORY,
  factsOf,
  type RoomJournal,
  type RoomJournalRecord,
  roomOf,
} from './room-journal.ts';

/** A room as the journal held it when {@link Rooms.follow} called its handler. */
export interface SavedRoom {
  /** Rises with each change or deletion of the room, and is the same on every server. */
  readonly version: number;
  /** Returns the content at that version, without the edits that are still being written. */
  value<S extends DocumentSchema>(schema: S): ValueOf<S>;
}

/** The options of {@link Rooms.follow}. */
export interface FollowRoomsOptions {
  /** The name of the checkpoint, 1 to 128 bytes. Only one process may use a name at a time. */
  readonly name: string;
  /**
   * Called with the name of a room that was changed or deleted. The room stays loaded meanwhile.
   * Calls are sequential, and one may cover many changes.
   */
  readonly handle: (room: string) => unknown;
  /** Stops the consumer, which rejects with `signal.reason`. @default undefined */
  readonly signal?: AbortSignal;
}

/** The options of {@link Rooms.follow} for a handler that reads only durable content. */
export interface FollowSavedRoomsOptions extends Omit<FollowRoomsOptions, 'handle'> {
  /** Gives `handle` its second argument. */
  readonly saved: true;
  /** As in {@link FollowRoomsOptions}, but also called with the room's durable content. */
  readonly handle: (room: string, saved: SavedRoom) => unknown;
}

export interface AnyFollowOptions extends FollowRoomsOptions {
  readonly saved?: boolean;
  readonly handle: (room: string, saved?: SavedRoom) => unknown;
}

export const FOLLOW_FIELDS: Fields<AnyFollowOptions> = {
  saved: flag,
  name: /* @__PURE__ */ required(/* @__PURE__ */ word(128)),
  handle: /* @__PURE__ */ required(callable),
  signal,
};

export function savedRoomOf(room: HostedRoom, log: JournalLog): SavedRoom {
  const durable = log.durableVersion();
  return {
    version: log.cursor.version,
    value(schema) {
      argument('value: the schema', schema, aRecord);
      return room.views.savedValue(schema, durable);
    },
  };
}

/** Bounds the memory of a consumer. Forgetting a deletion costs one needless call. */
const MAX_REMEMBERED_DELETIONS = 50_000;

/** @param handle resolves to the version of the room's stream that it has covered */
export async function followRooms(
  journal: RoomJournal,
  name: string,
  handle: (room: string) => Promise<number>,
  ending: AbortSignal,
): Promise<never> {
  let from = await journal.checkpoint(name);
  const deletions = new Map<string, number>();
  /** For each stream whose last call was ahead of this reader, the version that it covered. */
  const covered = new Map<string, number>();
  for await (const page of pagesAfter(journal, from, ending)) {
    const rooms = new Map<string, RoomJournalRecord>();
    for (const record of page) {
      const coveredVersion = record.type === '$deleted' ? 0 : (covered.get(record.stream) ?? 0);
      if (record.version >= coveredVersion) covered.delete(record.stream);
      // Otherwise a `handle` that deletes its room would be called for that deletion, forever.
      if (record.type === 'deleted' && isRepeated(record, deletions)) continue;
      // A stream that was deleted in the journal itself uses its versions again.
      if (record.type !== 'deleted') deletions.delete(record.stream);
      const room = record.type === 'part' || record.type === 'turn' ? undefined : roomOf(record);
      if (room !== undefined && record.version > coveredVersion) rooms.set(room, record);
    }
    for (const [room, { stream, version }] of rooms) {
      ending.throwIfAborted();
      const reached = await handle(room);
      if (reached > version) covered.set(stream, reached);
    }
    // Also after a page of signals only, or the checkpoint would keep presence from being removed.
    const to = page.at(-1)?.position ?? from;
    await journal.moveCheckpoint(name, { from, to, category: CATEGORY });
    from = to;
    // This consumer's checkpoint may have kept a deleted room's content from being removed.
    for (const { type, stream, version } of page) {
      if (type === 'deleted') await journal.retain(stream, { fromVersion: version });
    }
  }
  throw new Error('follow: the journal ended a live read unexpectedly');
}

/**
 * Notes a deletion, and returns whether the record before it was one too.
 * @param deletions the version of the last deletion in each stream, oldest first
 */
function isRepeated(
  { stream, version }: RoomJournalRecord,
  deletions: Map<string, number>,
): boolean {
  const previous = deletions.get(stream);
  deletions.delete(stream);
  deletions.set(stream, version);
  if (deletions.size > MAX_REMEMBERED_DELETIONS) {
    deletions.delete(deletions.keys().next().value as string);
  }
  return previous === version - 1;
}

/**
 * Yields the retained records after a position, and later ones. A consumer that has not caught up yet
 * is behind records that were removed before it existed, which the journal reports as an error. Nothing
 * is missed by reading on: a removed record's room has a later snapshot or deletion.
 */
async function* pagesAfter(
  journal: RoomJournal,
  position: number,
  signal: AbortSignal,
): AsyncGenerator<readonly RoomJournalRecord[]> {
  let last = position;
  for (let after = position || undefined; ; after = undefined) {
    try {
      for await (const page of journal.read({ category: CATEGORY, after, follow: true, signal })) {
        const unseen = page.filter((record) => record.position > last);
        last = unseen.at(-1)?.position ?? last;
        if (unseen.length > 0) yield unseen;
      }
      return;
    } catch (error) {
      const { code, isHistoryLost } = factsOf(error);
      if (code !== 'JOURNAL_REMOVED' || isHistoryLost) throw error;
    }
  }
}
