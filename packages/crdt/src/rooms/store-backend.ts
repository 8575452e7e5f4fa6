/**
 * The rooms of a single server, in a key-value store. Nobody else writes to the store, so a loaded room
 * is always current, and any other can be loaded synchronously.
 */
import { sharedByCopies } from '@ds/internal';
import type { DocumentSchema } from '../document/api/options.ts';
import { undecodableWarning } from '../sync/sync-message.ts';
import { HostedRoom, type RoomHost } from './hosted-room.ts';
import type { BackendContext, RoomBackend } from './room-backend.ts';
import type { RefusalReason } from './room-message.ts';
import { RoomTable } from './room-table.ts';
import type { RoomEdit } from './room-views.ts';
import type { ServerDocument } from './server-document.ts';
import { deletionOf, type RoomStore, StoreLog } from './store-log.ts';
import { TimeSlicer } from './time-slicer.ts';

/** The stores of the servers that are open. Two servers would overwrite each other's changes. */
const storesInUse = (): WeakSet<RoomStore> =>
  sharedByCopies('crdt/room-stores', () => new WeakSet<RoomStore>());

export class StoreBackend implements RoomBackend {
  readonly rooms: RoomTable;
  readonly #store: RoomStore;
  readonly #context: BackendContext;
  readonly #host: RoomHost;

  constructor(store: RoomStore, context: BackendContext) {
    if (storesInUse().has(store)) {
      throw new TypeError(
        'Rooms: this store already has a room server; await its close() first, or give each server ' +
          'its own store, or let them share a journal',
      );
    }
    this.#store = store;
    this.#context = context;
    this.rooms = new RoomTable(context.settings, { expired: (room) => void room.close() });
    this.#host = {
      ...context.settings,
      slicer: new TimeSlicer(context.settings.clock),
      warn: undecodableWarning(context.settings.onProblem),
      send: (to, message) => context.clients().send(to, message),
      changed: (name) => void this.#reportChange(name),
      failed: (room, error) => this.#failed(room, error),
    };
  }

  /** Refuses other servers the store until `close`. Call it once nothing else can fail the start. */
  claimStore(): void {
    storesInUse().add(this.#store);
  }

  open(name: string): HostedRoom {
    this.rooms.stopLingering(name);
    return (
      this.rooms.get(name) ?? this.rooms.add(new HostedRoom(name, this.#read(name), this.#host))
    );
  }

  documentOf(name: string): ServerDocument {
    return (this.rooms.get(name)?.log ?? this.#read(name)).document;
  }

  async load(name: string): Promise<void> {
    this.#openBriefly(name);
  }

  change<S extends DocumentSchema>(name: string, schema: S, edit: RoomEdit<S>): Promise<void> {
    return this.#openBriefly(name).change(schema, edit);
  }

  async delete(name: string): Promise<void> {
    this.#context.clients().invalidateAccess(name);
    // Loop, because a client may reopen the room while its last changes are being written.
    for (let room = this.rooms.get(name); room; room = this.rooms.get(name)) {
      await this.#evictAndClose(room, 'no-access');
    }
    await this.#store.write([deletionOf(name)], { durable: true });
  }

  follow(): never {
    throw new TypeError('follow: the rooms must be in a journal; with a store, use onChange');
  }

  async close(): Promise<void> {
    this.rooms.cancelTimers();
    const saved = Promise.all(this.rooms.loaded().map((room) => room.close()));
    try {
      await this.#context.shutdown.waitUnlessAborted(saved);
    } finally {
      storesInUse().delete(this.#store);
    }
    for (const room of this.rooms.loaded()) this.rooms.remove(room);
  }

  #read(name: string): StoreLog {
    const { pruneAfterMs, clock } = this.#context.settings;
    return new StoreLog(this.#store, name, { pruneAfterMs, clock });
  }

  /** Opens a room for the application. Without members, it is unloaded after `lingerMs`. */
  #openBriefly(name: string): HostedRoom {
    this.#context.closing.throwIfAborted();
    const room = this.open(name);
    this.rooms.lingerIfEmpty(room);
    return room;
  }

  async #reportChange(name: string): Promise<void> {
    const { onChange, onFailure } = this.#context.settings;
    try {
      await onChange?.(name);
    } catch (error) {
      onFailure(error, name);
    }
  }

  /** Closes a failed room. What is stored is consistent, and clients still hold the unsaved changes. */
  #failed(room: HostedRoom, error: unknown): void {
    if (this.rooms.get(room.name) === room) void this.#evictAndClose(room, 'unavailable');
    this.#context.settings.onFailure(error, room.name);
  }

  async #evictAndClose(room: HostedRoom, reason: RefusalReason): Promise<void> {
    this.rooms.remove(room);
    this.#context.clients().evict(room, reason);
    await room.close();
  }
}
