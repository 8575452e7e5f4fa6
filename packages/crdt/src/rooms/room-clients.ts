/**
 * A server's connections to its clients. It routes their messages, and decides who is in which room.
 *
 * Invariants: a connection reads or writes a room only with the level that `access` granted to it.
 * Every message is charged to its connection's rate limit, so that one client cannot starve the
 * others.
 */
import { argument, oneOf } from '@ds/internal';
import type { SyncMessage } from '../sync/sync-message.ts';
import type { HostedRoom, JoinRequest } from './hosted-room.ts';
import { type PendingJoin, PendingJoins } from './pending-joins.ts';
import { RateLimit } from './rate-limit.ts';
import type { BackendClients, RoomBackend } from './room-backend.ts';
import {
  type Access,
  CHANNEL,
  decodeRoomMessage,
  type RefusalReason,
  type RoomChannel,
  type RoomMessage,
} from './room-message.ts';
import type { RoomsSettings } from './rooms-options.ts';

const ACCESS = oneOf<Access>('write', 'read', 'none');
/** The message kinds that only a server sends. They are ignored when a client sends them. */
const SERVER_MESSAGES: ReadonlySet<string> = new Set(['joined', 'refused', 'saved', 'people']);

/** The state of one client connection. */
interface Connection {
  readonly peer: string;
  /** The rooms that it has joined or is joining. */
  readonly rooms: Set<string>;
  /** The rooms whose join waits for the backend. A join that waits for `access` may be repeated. */
  readonly awaitingBackend: Set<string>;
  readonly limit: RateLimit;
  readonly joins: PendingJoins;
}

interface Request extends JoinRequest {
  /** Set if the server repeats a client's request itself, after reloading the room. */
  readonly isRejoin?: boolean;
}

export class RoomClients implements BackendClients {
  /** The number of rejected requests, by reason. */
  readonly refused: { [reason in RefusalReason]?: number } = {};
  readonly #settings: RoomsSettings;
  readonly #backend: RoomBackend;
  readonly #channel: RoomChannel;
  readonly #connections: Map<string, Connection> = new Map();
  readonly #stopListening: () => void;
  #isClosed = false;

  constructor(settings: RoomsSettings, backend: RoomBackend) {
    const { transport } = settings;
    this.#settings = settings;
    this.#backend = backend;
    this.#channel = transport.channel(CHANNEL, decodeRoomMessage);
    this.#channel.onMessage((from, message) => this.#receive(from, message));

    // Drop the peer's memberships on connect and disconnect: a new connection must join again.
    this.#stopListening = transport.onPeer(({ peer }) => {
      const connection = this.#connections.get(peer);
      this.#connections.delete(peer);
      for (const name of connection?.rooms ?? []) this.#leave(peer, name);
    });
  }

  send(to: string, message: RoomMessage): unknown {
    return this.#channel.send(to, message);
  }

  /** Calls `access` again for the members of one room, or of all rooms. */
  async recheck(name: string | undefined): Promise<void> {
    this.invalidateAccess(name);
    const checks = this.#select(name).flatMap((room) =>
      [...(this.#backend.rooms.get(room)?.members.keys() ?? [])].map(async (peer) => {
        const connection = this.#connections.get(peer);
        if (connection) await this.#join(connection, room, { origin: new Uint8Array(0) });
      }),
    );
    await Promise.all(checks);
  }

  pauseAndRecheck(name: string | undefined): void {
    for (const room of this.#select(name)) this.#backend.rooms.get(room)?.pauseMembers();
    void this.recheck(name);
  }

  invalidateAccess(name: string | undefined): void {
    for (const { joins } of this.#connections.values()) joins.invalidate(name);
  }

  evict({ name, members }: HostedRoom, reason: RefusalReason): void {
    for (const peer of members.keys()) {
      this.#connections.get(peer)?.rooms.delete(name);
      this.#refuse(peer, name, reason);
    }
  }

  readmit({ name, members }: HostedRoom, identity: Uint8Array | undefined): void {
    for (const [peer, member] of members) {
      const connection = this.#connections.get(peer);
      const request = { ...member, origin: identity ?? member.origin, isRejoin: true };
      if (connection !== undefined) void this.#join(connection, name, request);
    }
  }

  dismissAll(): void {
    for (const { name, members } of this.#backend.rooms.loaded()) {
      for (const peer of members.keys()) {
        this.#connections.get(peer)?.rooms.delete(name);
        this.#leave(peer, name);
        this.#refuse(peer, name, 'unavailable');
      }
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#stopListening();
    this.#channel.close();
  }

  /** Returns the given name, or else those of all loaded rooms. */
  #select(name: string | undefined): string[] {
    return name === undefined ? this.#backend.rooms.loaded().map((room) => room.name) : [name];
  }

  #receive(from: string, message: RoomMessage): void {
    const { room: name, kind } = message;
    const connection = this.#connections.get(from) ?? this.#addConnection(from);

    // A client does not repeat `leave`. Rejecting it would leave the room open permanently.
    if (!connection.limit.take(message) && kind !== 'leave') {
      this.#refuse(from, name, 'too-much');
    } else if (kind === 'join') {
      // A client repeats `join` until it is answered, and each one would read the journal.
      const isPending = connection.rooms.has(name) && connection.awaitingBackend.has(name);
      if (!isPending) void this.#join(connection, name, message);
    } else if (kind === 'leave') {
      connection.rooms.delete(name);
      this.#leave(from, name);
    } else if (!SERVER_MESSAGES.has(kind)) {
      const room = this.#backend.rooms.get(name);
      if (!room?.members.has(from)) this.#refuse(from, name, 'not-joined');
      else if (kind === 'here') room.here(from, message.presence, message.seen);
      else room.receive(from, message as SyncMessage);
    }
  }

  #addConnection(peer: string): Connection {
    const connection: Connection = {
      peer,
      rooms: new Set(),
      awaitingBackend: new Set(),
      limit: new RateLimit(this.#settings),
      joins: new PendingJoins(),
    };
    this.#connections.set(peer, connection);
    return connection;
  }

  #join(connection: Connection, name: string, request: Request): Promise<void> {
    return connection.joins.run(name, (join) => this.#decide(connection, name, request, join));
  }

  /**
   * Admits or refuses a client. It calls `access` and catches up with the room, and repeats both if
   * the answer may have gone stale meanwhile. No `await` separates the last check from the admission.
   */
  async #decide(
    connection: Connection,
    name: string,
    request: Request,
    join: PendingJoin,
  ): Promise<void> {
    const backend = this.#backend;
    const { peer, rooms } = connection;
    if (rooms.size >= this.#settings.maxRoomsPerPeer && !rooms.has(name)) {
      this.#refuse(peer, name, 'too-much', 'rooms');
      return;
    }
    rooms.add(name);

    // Otherwise another server's `recheck` could come after `access` and go unnoticed.
    const starting = backend.start?.();
    let refusal: RefusalReason | undefined;
    let hasSeenDeletion = false;
    let rechecks: number | undefined;
    try {
      if (starting) await awaitBackend(connection, name, starting);
      for (;;) {
        // At first and after each recheck, leave the call of `access` to a newer join, if there is one.
        const successor = rechecks === join.rechecks() ? undefined : join.successor();
        if (successor !== undefined) return successor;
        rechecks = join.rechecks();
        const result = await this.#settings.access(name, peer);
        if (this.#hasLeft(connection, name)) return;

        // A new member waits for the latest content, so that its `isLoaded` covers all saved edits.
        const isNewMember = result !== 'none' && !backend.rooms.get(name)?.members.has(peer);
        const catchingUp = isNewMember ? backend.catchUp?.(name) : undefined;
        if (catchingUp) {
          await awaitBackend(connection, name, catchingUp);
          if (this.#hasLeft(connection, name)) return;
          if (!backend.rooms.has(name)) continue;
        }

        // A result that was requested before a `recheck` may be stale, so call `access` again.
        if (rechecks !== join.rechecks()) continue;
        // So may one that preceded another server's `delete`. The client would restore the room.
        if (isNewMember && !hasSeenDeletion && backend.isDeleted?.(name)) {
          hasSeenDeletion = true;
          continue;
        }

        const access = argument('the result of access', result, ACCESS);
        const isDenied = access === 'none' || (request.isRejoin && backend.isDeleted?.(name));
        refusal = isDenied ? 'no-access' : backend.open(name).admit(peer, access, request);
        return;
      }
    } catch (error) {
      // Closing interrupts the reads of a journal, which is no failure.
      if (this.#isClosed && starting) return;
      refusal = 'unavailable';
      this.#settings.onFailure(error, name);
    } finally {
      if (refusal !== undefined) {
        rooms.delete(name);
        this.#leave(peer, name);
        this.#refuse(peer, name, refusal);
      }
    }
  }

  /** A client may leave, or reconnect under the same name, while its join is pending. */
  #hasLeft(connection: Connection, name: string): boolean {
    const isConnected = !this.#isClosed && this.#connections.get(connection.peer) === connection;
    return !isConnected || !connection.rooms.has(name);
  }

  #leave(peer: string, name: string): void {
    const room = this.#backend.rooms.get(name);
    if (room === undefined) return;
    room.remove(peer);
    this.#backend.rooms.lingerIfEmpty(room);
  }

  #refuse(peer: string, room: string, reason: RefusalReason, limit?: 'rooms'): void {
    this.refused[reason] = (this.refused[reason] ?? 0) + 1;
    if (this.#isClosed) return;
    this.#channel.send(peer, { room, kind: 'refused', reason, ...(limit && { limit }) });
  }
}

function awaitBackend(
  { awaitingBackend }: Connection,
  name: string,
  reading: Promise<void>,
): Promise<void> {
  awaitingBackend.add(name);
  return reading.finally(() => awaitingBackend.delete(name));
}
