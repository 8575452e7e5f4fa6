/**
 * A server of many documents: who may open which, over any transport, kept in any store.
 *
 * A document is loaded when somebody joins its room, and let go some time after the last one has
 * left. Memory depends on what is open.
 *
 * Invariants: nobody hears of a room, or changes it, without the access that `access` has given
 * them on this connection; a message costs its sender something, so that nobody can keep the server
 * from the others.
 */

import { type Clock, systemClock, type Timer } from '@ds/clock';
import {
  argument,
  callable,
  checkOptions,
  type Fields,
  number,
  object,
  oneOf,
  positive,
  renameOptions,
  required,
} from '@ds/internal';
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

export interface RoomsOptions {
  /** Where pages come in: what `openClientDoor` of `@ds/transport-ws` returns, for example. */
  readonly transport: RoomTransport;
  /** Keeps the documents, under keys that begin with `rooms/`: any store of `@ds/storage`. */
  readonly store: RoomStore;
  /**
   * What `peer` may do in `room`: `'write'`, `'read'` or `'none'`. It is asked whenever somebody
   * joins. With `openClientDoor`, `door.identityOf(peer)` tells who it is.
   */
  readonly access: (room: string, peer: string) => Access | Promise<Access>;
  /**
   * The store has failed, a document in it is damaged, or `access` threw: its room is closed, the
   * others go on. @default a line on the console
   */
  readonly onFailure?: (error: unknown, room: string) => void;
  /** About how much memory a document may take, with its history. @default 256 MiB */
  readonly maxDocumentBytes?: number;
  /**
   * How long somebody can be away and come back with changes of their own, and how far back an undo
   * goes at least. History is kept two to three times as long. Pages need `pruning` for it. At
   * least a minute.
   * @default for ever
   */
  readonly pruneAfterMs?: number;
  /** @deprecated Use `pruneAfterMs`. */
  readonly forgetAfterMs?: number;
  /** How many rooms a connection may have open. @default 100 */
  readonly maxRoomsPerPeer?: number;
  /** What a connection may send in the long run, and 128 times that at once. @default 256 KiB */
  readonly maxBytesPerSecond?: number;
  /** How long a document stays loaded after the last one has left. @default 10000 */
  readonly lingerMs?: number;
  /** How often copies compare what they know, besides when they meet. @default 10000 */
  readonly exchangeMs?: number;
  /** @default systemClock */
  readonly clock?: Clock;
  /** A number in [0, 1), to tell documents apart. @default Math.random */
  readonly random?: () => number;
}

export interface RoomsStatus {
  /** The documents that are loaded, and who has each open. */
  readonly rooms: { readonly [name: string]: readonly string[] };
  /** How many requests were refused, by reason. */
  readonly refused: { readonly [reason in RefusalReason]?: number };
}

const ACCESS = oneOf<Access>('write', 'read', 'none');
const MAX_DELAY_MS = 2 ** 31 - 1;
/** While so many rooms without anybody are loaded, further ones are let go at once. */
const MAX_LINGERING = 200;
const CROWDED_LINGER_MS = 20;
const FIELDS: Fields<Omit<RoomsOptions, 'forgetAfterMs'>> = {
  transport: required(object<RoomTransport>('a Transport', 'channel', 'peers', 'onPeer')),
  store: required(object<RoomStore>('a KeyValueStore', 'get', 'range', 'write')),
  access: required(callable),
  onFailure: callable,
  maxDocumentBytes: positive,
  pruneAfterMs: number(60_000),
  maxRoomsPerPeer: positive,
  maxBytesPerSecond: positive,
  lingerMs: number(0, MAX_DELAY_MS),
  exchangeMs: number(1, MAX_DELAY_MS),
  clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
  random: callable,
};

export class Rooms {
  readonly #options: Required<Omit<RoomsOptions, 'pruneAfterMs' | 'forgetAfterMs'>>;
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
    const { random = Math.random, ...given } = checkOptions('Rooms', renamed, FIELDS);
    this.#options = {
      onFailure: (error, room) => console.warn(`@ds/crdt: room '${room}' failed:`, error),
      maxDocumentBytes: 2 ** 28,
      maxRoomsPerPeer: 100,
      maxBytesPerSecond: 2 ** 18,
      lingerMs: 10_000,
      exchangeMs: 10_000,
      clock: systemClock,
      random,
      ...given,
    };
    const { transport, clock } = this.#options;
    this.#pruning = { pruneAfterMs: given.pruneAfterMs, clock };
    this.#channel = transport.channel(CHANNEL, decodeRoomMessage);
    this.#channel.onMessage((from, message) => this.#receive(from, message));
    // A new connection has to join anew.
    this.#stopListening = transport.onPeer(({ peer }) => {
      const connection = this.#connections.get(peer);
      this.#connections.delete(peer);
      for (const room of connection?.rooms ?? []) this.#leave(peer, room);
    });
  }

  status(): RoomsStatus {
    const rooms = [...this.#rooms].map(([name, { members }]) => [name, [...members.keys()]]);
    return { rooms: Object.fromEntries(rooms), refused: { ...this.#refused } };
  }

  /**
   * Asks `access` again about everybody who is in `room`, or in any: call it when somebody may do
   * more or less than before.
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
   * A document as `Document.load` takes it, with its whole history; undefined when there is none.
   * @throws {CrdtError} for one that is damaged.
   */
  read(room: string): Uint8Array | undefined {
    argument('read: the room', room, ROOM_NAME);
    const log = this.#rooms.get(room)?.log ?? this.#logOf(room);
    return log.isEmpty ? undefined : log.document.save();
  }

  /**
   * Removes a document from the store, and those who have it open from its room. `access` has to
   * say `'none'` from then on: pages still have it, and would bring it back.
   */
  async delete(room: string): Promise<void> {
    argument('delete: the room', room, ROOM_NAME);
    // Somebody may join while the last changes are written.
    while (this.#rooms.has(room)) await this.#end(room, 'no-access');
    await this.#options.store.write([deletionOf(room)], { durable: true });
  }

  /** Lets nobody in any more. Resolves when everything is on disk. */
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
      this.#refuse(from, name, 'too-much');
      return;
    }
    rooms.add(name);
    let refusal: RefusalReason | undefined;
    try {
      const access = await this.#accessOf(from, connection, name);
      // It may have left meanwhile, or come back under the same name.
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
      // An answer from before a recheck may be the one that it takes back: then it asks again.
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
        failed: (error) => this.#failed(name, error),
      });
      this.#rooms.set(name, room);
    }
    return room;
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
    // Or a page that joins and leaves one room after the other would fill the memory.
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

  /** What is in the store is good; what is not was told to nobody, and pages have it. */
  #failed(name: string, error: unknown): void {
    void this.#end(name, 'unavailable');
    this.#options.onFailure(error, name);
  }

  /** Closes a room, and tells those who are there why. */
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

  #refuse(peer: string, room: string, reason: RefusalReason): void {
    this.#refused[reason] = (this.#refused[reason] ?? 0) + 1;
    if (!this.#isClosed) this.#channel.send(peer, { room, kind: 'refused', reason });
  }
}

/** What only a server says. */
const SERVER_MESSAGES: ReadonlySet<string> = new Set(['joined', 'refused', 'saved', 'people']);

/** A connection. */
interface Connection {
  /** Where it is, or about to be. */
  readonly rooms: Set<string>;
  readonly bucket: TokenBucket;
  /** How often its access was asked for again. */
  rechecks: number;
}

/** What a message costs besides its bytes. */
const MESSAGE_BYTES = 256;

/** How many bytes a message may leave on the server. */
function sizeOf(message: RoomMessage): number {
  // An honest origin is short, and in the price of each message.
  if (message.kind === 'join') return Math.max(0, message.origin.length - MESSAGE_BYTES);
  return 'bytes' in message ? message.bytes.length : 0;
}

/** A page that comes back after a long time has much to send at once. */
const BURST_SECONDS = 128;

/** How much a connection may still send: a token bucket. */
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
    if (cost > this.#bytes) return false;
    this.#bytes -= cost;
    return true;
  }
}
