/**
 * The room server: hosts many documents with access control, over any transport and store.
 *
 * A document is loaded on the first join, and unloaded `lingerMs` after the last client leaves.
 * Memory therefore depends on the open documents only.
 *
 * Invariants: a connection reads or writes a room only with the level that `access` granted to it.
 * Every message is charged to its connection's rate limit, so that one client cannot starve the
 * others.
 */

import { type Clock, recoveringClock, type Timer } from '@ds/clock';
import {
  argument,
  CLOCK,
  callable,
  checkOptions,
  type Fields,
  keyValueStore,
  number,
  oneOf,
  positive,
  renameOptions,
  required,
  TRANSPORT_WITH_PEERS,
  type WithByteStore,
  withByteStore,
} from '@ds/internal';
import type { DocumentSchema } from '../document/options.ts';
import { type DraftOf, record, type ValueOf } from '../document/schema.ts';
import { CrdtError } from '../errors.ts';
import type { SyncMessage } from '../sync/sync-message.ts';
import { HostedRoom, type JoinRequest } from './hosted-room.ts';
import { deletionOf, type PruneSettings, RoomLog, type RoomStore } from './room-log.ts';
import {
  type Access,
  CHANNEL,
  decodeRoomMessage,
  type RefusalReason,
  ROOM_NAME,
  type RoomChannel,
  type RoomMessage,
  type RoomTransport,
} from './room-message.ts';
import { replicaOf } from './server-document.ts';

/** The options of `new Rooms`. */
export interface RoomsOptions {
  /** The client listener, such as `openClientListener` of `@ds/transport-ws`. */
  readonly transport: RoomTransport;
  /** Stores the documents under the key prefix `rooms/`. Any store of `@ds/storage` works. */
  readonly store: RoomStore | { handOver(): RoomStore };
  /**
   * Returns the access level of `peer` in `room`: `'write'`, `'read'` or `'none'`. Called on every
   * join. With `openClientListener`, `listener.identityOf(peer)` returns the authenticated
   * identity.
   */
  readonly access: (room: string, peer: string) => Access | Promise<Access>;
  /**
   * Called after changes to a room have become durable, once per write to the store. It may call
   * `value` and `change`. Clients do not wait for it, and it is not repeated after a crash.
   * @default undefined
   */
  readonly onChange?: (room: string) => unknown;
  /**
   * Called when the store fails, a stored document is corrupt, or `access` or `onChange` throws.
   * Other rooms are unaffected.
   * @default a console warning
   */
  readonly onFailure?: (error: unknown, room: string) => void;
  /** The approximate memory limit per document, including its history. @default 256 MiB */
  readonly maxDocumentBytes?: number;
  /**
   * Enables pruning. Clients can stay offline with local changes, and undo, for at least this long.
   * History is kept for two to three times as long. Clients must use `pruning`. At least 60000.
   * @default undefined, which keeps all history
   */
  readonly pruneAfterMs?: number;
  /** @deprecated Use `pruneAfterMs`. */
  readonly forgetAfterMs?: number;
  /** The maximum number of open rooms per connection. @default 100 */
  readonly maxRoomsPerPeer?: number;
  /** The sustained inbound rate per connection. Bursts may be 128 times this. @default 256 KiB */
  readonly maxBytesPerSecond?: number;
  /** How long a document stays loaded after its last client leaves. @default 10000 */
  readonly lingerMs?: number;
  /** The anti-entropy interval. A round also runs on each join. @default 10000 */
  readonly exchangeMs?: number;
  /**
   * The source of time and timers.
   * @default systemClock
   */
  readonly clock?: Clock;
  /**
   * Returns a number in [0, 1). Generates document identities and the server's replica ids.
   * @default Math.random
   */
  readonly random?: () => number;
}

/** The result of {@link Rooms.status}. */
export interface RoomsStatus {
  /** The loaded rooms, each with the names of its connected clients. */
  readonly rooms: { readonly [name: string]: readonly string[] };
  /** The number of rejected requests, by reason. */
  readonly refused: { readonly [reason in RefusalReason]?: number };
}

const ACCESS = oneOf<Access>('write', 'read', 'none');
const MAX_DELAY_MS = 2 ** 31 - 1;
/** Beyond this many loaded idle rooms, further ones are unloaded after `CROWDED_LINGER_MS`. */
const MAX_LINGERING = 200;
const CROWDED_LINGER_MS = 20;
const FIELDS: Fields<Omit<RoomsOptions, 'forgetAfterMs'>> = {
  transport: required(TRANSPORT_WITH_PEERS),
  store: required(keyValueStore()),
  access: required(callable),
  onChange: callable,
  onFailure: callable,
  maxDocumentBytes: positive,
  pruneAfterMs: number(60_000),
  maxRoomsPerPeer: positive,
  maxBytesPerSecond: positive,
  lingerMs: number(0, MAX_DELAY_MS),
  exchangeMs: number(1, MAX_DELAY_MS),
  clock: CLOCK,
  random: callable,
};

/**
 * A server for many documents, with access control, persistence and presence. It needs no schema. A
 * change is durable before any other client sees it.
 *
 * @example
 * ```ts
 * const rooms = new Rooms({
 *   transport: listener,
 *   store,
 *   access: (room, peer) => (mayEdit(listener.identityOf(peer), room) ? 'write' : 'none'),
 * });
 * ```
 */
export class Rooms {
  readonly #options: Required<Omit<WithByteStore<RoomsOptions>, 'pruneAfterMs' | 'forgetAfterMs'>>;
  readonly #pruning: PruneSettings;
  readonly #channel: RoomChannel;
  readonly #rooms: Map<string, HostedRoom> = new Map();
  readonly #connections: Map<string, Connection> = new Map();
  readonly #refused: { [reason in RefusalReason]?: number } = {};
  readonly #lingering: Map<string, Timer> = new Map();
  readonly #stopListening: () => void;
  #isClosed = false;

  constructor(options: RoomsOptions) {
    const renamed = renameOptions('Rooms', options, { forgetAfterMs: 'pruneAfterMs' });
    const { random = Math.random, ...given } = withByteStore(
      checkOptions('Rooms', renamed, FIELDS),
    );
    this.#options = {
      onChange: () => {},
      onFailure: (error, room) => console.warn(`@ds/crdt: room '${room}' failed:`, error),
      maxDocumentBytes: 2 ** 28,
      maxRoomsPerPeer: 100,
      maxBytesPerSecond: 2 ** 18,
      lingerMs: 10_000,
      exchangeMs: 10_000,
      clock: recoveringClock(),
      random,
      ...given,
    };
    const { transport, clock } = this.#options;
    this.#pruning = { pruneAfterMs: given.pruneAfterMs, clock };
    this.#channel = transport.channel(CHANNEL, decodeRoomMessage);
    this.#channel.onMessage((from, message) => this.#receive(from, message));
    // Drop the peer's memberships on connect and disconnect: a new connection must join again.
    this.#stopListening = transport.onPeer(({ peer }) => {
      const connection = this.#connections.get(peer);
      this.#connections.delete(peer);
      for (const room of connection?.rooms ?? []) this.#leave(peer, room);
    });
  }

  /** Returns the loaded rooms with their clients, and the counts of rejected requests. */
  status(): RoomsStatus {
    const rooms = [...this.#rooms].map(([name, { members }]) => [name, [...members.keys()]]);
    return { rooms: Object.fromEntries(rooms), refused: { ...this.#refused } };
  }

  /**
   * Calls `access` again for every member of `room`, or of all rooms. Call it when permissions
   * change.
   */
  async recheck(room?: string): Promise<void> {
    if (room !== undefined) argument('recheck: the room', room, ROOM_NAME);
    for (const connection of this.#connections.values()) {
      if (room === undefined || connection.rooms.has(room)) connection.rechecks += 1;
    }
    const names = room === undefined ? [...this.#rooms.keys()] : [room];
    const asked = names.flatMap((name) =>
      [...(this.#rooms.get(name)?.members.keys() ?? [])].map(async (peer) => {
        const connection = this.#connections.get(peer);
        if (connection !== undefined)
          await this.#join(peer, connection, name, { origin: new Uint8Array(0) });
      }),
    );
    await Promise.all(asked);
  }

  /**
   * Returns a room's document and history as bytes for `Document.load`, or undefined if it is
   * empty. Load them with replica 0.
   * @throws {CrdtError} if the stored document is corrupt.
   */
  read(room: string): Uint8Array | undefined {
    argument('read: the room', room, ROOM_NAME);
    const log = this.#rooms.get(room)?.log ?? this.#logOf(room);
    return log.isEmpty ? undefined : log.document.save();
  }

  /**
   * Returns a room's current content as plain data, including changes that are still being written.
   * While the room is loaded, calls with the same `schema` object share one replica.
   * @throws {CrdtError} if the stored document is corrupt.
   */
  value<S extends DocumentSchema>(room: string, schema: S): ValueOf<S> {
    argument('value: the room', room, ROOM_NAME);
    argument('value: the schema', schema, record);
    const loaded = this.#rooms.get(room)?.view(schema);
    return (loaded ?? replicaOf(this.#logOf(room).document, schema, this.#options.random)).value;
  }

  /**
   * Changes a room's document like `Document.change`, and creates the room if necessary. `edit` runs
   * synchronously on the latest content, and `access` is not consulted. Resolves when the change is
   * durable. If `edit` throws, nothing is changed.
   * @throws {CrdtError} `CRDT_LIMIT` beyond `maxDocumentBytes`, `CRDT_CLOSED` after `close`.
   */
  async change<S extends DocumentSchema>(
    room: string,
    schema: S,
    edit: (draft: DraftOf<S>) => unknown,
  ): Promise<void> {
    argument('change: the room', room, ROOM_NAME);
    argument('change: the schema', schema, record);
    argument('change: the callback', edit, callable);
    if (this.#isClosed) throw new CrdtError('CRDT_CLOSED', 'the room server was closed');
    const hosted = this.#open(room);
    if (hosted.members.size === 0) this.#unloadLater(room, hosted);
    await hosted.change(schema, edit);
  }

  /**
   * Evicts a room's clients and deletes its document from the store. `access` must return `'none'`
   * for it afterwards, or a client would upload its replica again.
   */
  async delete(room: string): Promise<void> {
    argument('delete: the room', room, ROOM_NAME);
    // Loop, because a client may reopen the room while its last changes are being written.
    while (this.#rooms.has(room)) await this.#end(room, 'no-access');
    await this.#options.store.write([deletionOf(room)], { durable: true });
  }

  /** Stops accepting messages. Resolves when the writes in flight have finished. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#stopListening();
    this.#channel.close();
    for (const timer of this.#lingering.values()) timer.cancel();
    await Promise.all([...this.#rooms.values()].map((room) => room.close()));
    this.#rooms.clear();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #receive(from: string, message: RoomMessage): void {
    const { room, kind } = message;
    let connection = this.#connections.get(from);
    if (connection === undefined) {
      const { maxBytesPerSecond, clock } = this.#options;
      const bucket = new TokenBucket(maxBytesPerSecond, clock);
      connection = { rooms: new Set(), bucket, rechecks: 0 };
      this.#connections.set(from, connection);
    }
    if (!connection.bucket.take(sizeOf(message))) {
      this.#refuse(from, room, 'too-much');
    } else if (kind === 'join') {
      void this.#join(from, connection, room, message);
    } else if (kind === 'leave') {
      connection.rooms.delete(room);
      this.#leave(from, room);
    } else if (!SERVER_MESSAGES.has(kind)) {
      const open = this.#rooms.get(room);
      if (!open?.members.has(from)) this.#refuse(from, room, 'not-joined');
      else if (kind === 'here') open.here(from, message.presence, message.seen);
      else open.receive(from, message as SyncMessage);
    }
  }

  async #join(
    from: string,
    connection: Connection,
    name: string,
    request: JoinRequest,
  ): Promise<void> {
    const { maxRoomsPerPeer, onFailure } = this.#options;
    const { rooms } = connection;
    if (rooms.size >= maxRoomsPerPeer && !rooms.has(name)) {
      this.#refuse(from, name, 'too-much', 'rooms');
      return;
    }
    rooms.add(name);
    let refusal: RefusalReason | undefined;
    try {
      const access = await this.#accessOf(from, connection, name);
      // The client may have left, or reconnected under the same name, while `access` was pending.
      if (this.#isClosed || this.#connections.get(from) !== connection || !rooms.has(name)) return;
      const mayEnter = access === 'write' || access === 'read';
      refusal = mayEnter ? this.#open(name).admit(from, access, request) : 'no-access';
    } catch (error) {
      refusal = 'unavailable';
      onFailure(error, name);
    } finally {
      if (refusal !== undefined) {
        rooms.delete(name);
        this.#leave(from, name);
        this.#refuse(from, name, refusal);
      }
    }
  }

  async #accessOf(from: string, connection: Connection, name: string): Promise<Access> {
    for (;;) {
      const { rechecks } = connection;
      const access = await this.#options.access(name, from);
      // A result that was requested before a `recheck` may be stale, so call `access` again.
      if (rechecks === connection.rechecks) return argument('the result of access', access, ACCESS);
    }
  }

  #open(name: string): HostedRoom {
    this.#lingering.get(name)?.cancel();
    this.#lingering.delete(name);
    let room = this.#rooms.get(name);
    if (room === undefined) {
      room = new HostedRoom({
        ...this.#options,
        name,
        log: this.#logOf(name),
        send: (to, message) => this.#channel.send(to, message),
        changed: () => void this.#changed(name),
        failed: (error) => this.#failed(name, error),
      });
      this.#rooms.set(name, room);
    }
    return room;
  }

  async #changed(name: string): Promise<void> {
    try {
      await this.#options.onChange(name);
    } catch (error) {
      this.#options.onFailure(error, name);
    }
  }

  #logOf(name: string): RoomLog {
    return new RoomLog(this.#options.store, name, this.#pruning);
  }

  #leave(from: string, name: string): void {
    const room = this.#rooms.get(name);
    if (room === undefined) return;
    room.remove(from);
    if (room.members.size === 0 && !this.#lingering.has(name)) this.#unloadLater(name, room);
  }

  #unloadLater(name: string, room: HostedRoom): void {
    const { clock, lingerMs } = this.#options;
    // Otherwise a client could exhaust memory by joining and leaving many rooms.
    const isCrowded = this.#lingering.size >= MAX_LINGERING;
    const ms = isCrowded ? Math.min(lingerMs, CROWDED_LINGER_MS) : lingerMs;
    const timer = clock.setTimer(ms, () => {
      this.#lingering.delete(name);
      if (!room.isSaved) this.#unloadLater(name, room);
      else {
        this.#rooms.delete(name);
        void room.close();
      }
    });
    this.#lingering.set(name, timer);
  }

  /** Closes a failed room. The store is consistent, and clients still hold the unsaved changes. */
  #failed(name: string, error: unknown): void {
    void this.#end(name, 'unavailable');
    this.#options.onFailure(error, name);
  }

  /** Closes a room and sends `reason` to its clients. */
  async #end(name: string, reason: RefusalReason): Promise<void> {
    const room = this.#rooms.get(name);
    this.#rooms.delete(name);
    this.#lingering.get(name)?.cancel();
    this.#lingering.delete(name);
    for (const peer of room?.members.keys() ?? []) {
      this.#connections.get(peer)?.rooms.delete(name);
      this.#refuse(peer, name, reason);
    }
    await room?.close();
  }

  #refuse(peer: string, room: string, reason: RefusalReason, limit?: 'rooms'): void {
    this.#refused[reason] = (this.#refused[reason] ?? 0) + 1;
    if (!this.#isClosed)
      this.#channel.send(peer, { room, kind: 'refused', reason, ...(limit && { limit }) });
  }
}

/** The message kinds that only a server sends. They are ignored when a client sends them. */
const SERVER_MESSAGES: ReadonlySet<string> = new Set(['joined', 'refused', 'saved', 'people']);

/** The state of one client connection. */
interface Connection {
  /** The rooms that it has joined or is joining. */
  readonly rooms: Set<string>;
  readonly bucket: TokenBucket;
  /** Incremented by `recheck`, to detect stale results of `access`. */
  rechecks: number;
}

/** The fixed rate-limit cost of a message, in addition to its payload. */
const MESSAGE_BYTES = 256;

/** Returns the payload size that a message is charged for. */
function sizeOf(message: RoomMessage): number {
  // A legitimate document identity is short enough to be covered by the fixed cost.
  if (message.kind === 'join') return Math.max(0, message.origin.length - MESSAGE_BYTES);
  return 'bytes' in message ? message.bytes.length : 0;
}

/** The burst size in seconds of the rate. A client that was offline for long has much to send. */
const BURST_SECONDS = 128;

/** The inbound rate limit of one connection. */
class TokenBucket {
  readonly #perSecond: number;
  readonly #clock: Pick<Clock, 'monotonic'>;
  #bytes: number;
  #atMs: number;

  constructor(perSecond: number, clock: Pick<Clock, 'monotonic'>) {
    this.#perSecond = perSecond;
    this.#clock = clock;
    this.#bytes = BURST_SECONDS * perSecond;
    this.#atMs = clock.monotonic();
  }

  take(bytes: number): boolean {
    const nowMs = this.#clock.monotonic();
    const grown = this.#bytes + (this.#perSecond * (nowMs - this.#atMs)) / 1000;
    this.#bytes = Math.min(BURST_SECONDS * this.#perSecond, grown);
    this.#atMs = nowMs;
    const cost = MESSAGE_BYTES + bytes;
    // A message may exceed the burst, and the `join` before each retry keeps the bucket from being
    // full. So half a bucket admits any message, and later ones wait until the debt is repaid.
    if (this.#bytes < Math.min(cost, (BURST_SECONDS * this.#perSecond) / 2)) return false;
    this.#bytes -= cost;
    return true;
  }
}
