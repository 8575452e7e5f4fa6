/**
 * Purges notes whose deletion is older than the retention period. Until then a deletion is only a
 * mark in the notebook, and any user can undo it.
 *
 * The time at which the server first saw a deletion is stored by the server's clock, so a client
 * cannot shorten the period.
 */
import { Document } from '@ds/crdt/document';
import type { Rooms } from '@ds/crdt/rooms';
import type { KeyValueStore } from '@ds/storage';
import { NOTEBOOK, NOTEBOOK_ROOM, roomOf } from './notebook.ts';

export interface DeletedNotesOptions {
  readonly store: KeyValueStore;
  /** How long a deleted note can be restored. */
  readonly keepMs: number;
  readonly nowMs: () => number;
}

const PREFIX = 'deleted/';
const utf8 = new TextEncoder();

export class DeletedNotes {
  readonly #options: DeletedNotesOptions;
  /** The rooms of purged notes. Clients still hold them, and must not recreate them. */
  readonly #gone: Set<string> = new Set();

  constructor(options: DeletedNotesOptions) {
    this.#options = options;
  }

  has(room: string): boolean {
    return this.#gone.has(room);
  }

  /** Records new deletions, and purges notes whose retention has expired. */
  async sweep(rooms: Pick<Rooms, 'read' | 'change' | 'delete'>): Promise<void> {
    const saved = rooms.read(NOTEBOOK_ROOM);
    if (saved === undefined) return;
    const { store, keepMs, nowMs } = this.#options;
    const { notes, purged } = Document.load(saved, { replica: 0, schema: NOTEBOOK }).value;
    for (const { id, isDeleted } of notes) {
      const [key, room] = [utf8.encode(PREFIX + id), roomOf(id)];
      const seen = store.get(key);
      if (!isDeleted) {
        this.#gone.delete(room);
        if (seen !== undefined) await store.write([{ type: 'delete', key }]);
      } else if (seen === undefined) {
        await store.write([{ type: 'put', key, value: utf8.encode(String(nowMs())) }]);
      } else if (
        !this.#gone.has(room) &&
        nowMs() - Number(new TextDecoder('utf-8', { ignoreBOM: true }).decode(seen)) >= keepMs
      ) {
        this.#gone.add(room);
        await rooms.delete(room);
      }
      // Pages offer to restore a deleted note until they see this mark.
      const isPurged = this.#gone.has(room);
      if (isPurged === (purged[id] === true)) continue;
      await rooms.change(NOTEBOOK_ROOM, NOTEBOOK, (notebook) => notebook.purged.set(id, isPurged));
    }
  }
}
