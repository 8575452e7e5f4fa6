/**
 * Migrates rooms that are kept in the store itself, as a single server keeps them, to the journal.
 * This runs at each start. A room that cannot be moved stays in the store, where it can be repaired.
 */
import { CrdtError, importRooms, type RoomJournal } from '@ds/crdt/rooms';
import type { KeyValueStore, Operation } from '@ds/storage';

const PREFIX = 'rooms/';
const utf8 = new TextEncoder();

/** Returns the corrupt rooms. They must not be served, or a client would create them afresh. */
export async function moveOldRooms(
  store: KeyValueStore,
  journal: RoomJournal,
  onFailure: (error: unknown) => void,
): Promise<ReadonlySet<string>> {
  let failures = new Map<string, CrdtError>();
  try {
    await importRooms({ store, journal });
  } catch (error) {
    if (!(error instanceof CrdtError && error.cause instanceof Map)) throw error;
    failures = error.cause;
    onFailure(error);
  }
  const moved = [...roomsIn(store)].filter((room) => !failures.has(room));
  if (moved.length > 0) await store.write(moved.map(removalOf), { durable: true });
  // Where the journal has another document of the same name, that one is served.
  const corrupt = [...failures].filter(([, { code }]) => code !== 'CRDT_DIVERGED');
  return new Set(corrupt.map(([room]) => room));
}

/** Removes a room from the store. */
export function removalOf(room: string): Operation {
  return { type: 'deleteRange', prefix: utf8.encode(`${PREFIX}${room}\0`) };
}

function roomsIn(store: KeyValueStore): Set<string> {
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  const rooms = new Set<string>();
  for (const { key } of store.range({ prefix: utf8.encode(PREFIX) })) {
    rooms.add(decoder.decode(key.subarray(PREFIX.length, key.indexOf(0))));
  }
  return rooms;
}
