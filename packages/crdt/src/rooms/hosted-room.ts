/**
 * One document on the server, and those who have it open.
 *
 * Whatever leaves a room waits until all that it may tell of is on disk. So nobody ever sees an
 * edit that a power cut could take from the server, and what the server says that it knows is
 * saved. While one write is under way the changes for the next one gather.
 */
import type { Clock } from '@ds/clock';
import { replacesHistory } from '../document/prune.ts';
import { CrdtError, prunedError } from '../errors.ts';
import { totalSizeOf } from '../sync/chunking.ts';
import { Replicator } from '../sync/replicator.ts';
import type { SyncMessage } from '../sync/sync-message.ts';
import { undecodableWarning } from '../sync/undecodable-warning.ts';
import { encodeVersion, type VersionVector } from '../sync/version-vector.ts';
import { documentIdOf } from './document-identity.ts';
import type { Presence } from './presence.ts';
import { PresenceServer } from './presence-server.ts';
import type { RoomLog } from './room-log.ts';
import type { RefusalReason, RoomMessage } from './room-message.ts';
import { begin, type ServerDocument } from './server-document.ts';

export interface RoomDependencies {
  readonly name: string;
  readonly log: RoomLog;
  readonly clock: Clock;
  readonly random: () => number;
  readonly exchangeMs: number;
  readonly maxDocumentBytes: number;
  readonly send: (to: string, message: RoomMessage) => unknown;
  /** It could not be written: the room has closed. */
  readonly failed: (error: unknown) => void;
}

/** What somebody who joins says of their copy. */
export interface JoinRequest {
  readonly origin: Uint8Array;
  /** Left out: as they said before. */
  readonly replica?: number;
}

interface Held {
  readonly to: string;
  readonly message: RoomMessage;
}

type PeerListener = (event: { readonly kind: 'up' | 'down'; readonly peer: string }) => void;

export class HostedRoom {
  readonly members: Map<string, 'read' | 'write'> = new Map();
  /** The replica by which each member edits. */
  readonly #replicas: Map<string, number> = new Map();
  /** How many edits each member was told that it cannot take back any more. */
  readonly #settled: Map<string, number> = new Map();
  readonly #dependencies: RoomDependencies;
  readonly #replicator: Replicator;
  readonly #presence: PresenceServer;
  /** What leaves when all that is known now is on disk. */
  #held: Held[] = [];
  #heldBytes = 0;
  #saving: Promise<void> | undefined;
  #isPruning = false;
  #isClosed = false;
  #deliver: (from: string, message: SyncMessage) => void = () => {};
  #emitPeer: PeerListener = () => {};
  /** What the update told that is being applied. */
  #received: VersionVector | undefined;

  constructor(dependencies: RoomDependencies) {
    this.#dependencies = dependencies;
    const { log, clock, exchangeMs, name } = dependencies;
    const members = (): Iterable<string> => this.members.keys();
    this.#presence = new PresenceServer(clock, members, (to, message) => {
      this.#send(to, { room: name, ...message });
    });
    const warn = undecodableWarning();
    this.#replicator = new Replicator({
      replicated: {
        version: (after) => log.document.version(after),
        updateSince: (known, maxBytes, after) => log.document.updateSince(known, maxBytes, after),
        apply: (update) => this.#apply(update),
      },
      channel: {
        send: (to, message) => this.#send(to, { room: name, ...message }),
        onMessage: (hear) => {
          this.#deliver = hear;
          return () => {};
        },
      },
      neighbours: {
        peers: members,
        onPeer: (tell) => {
          this.#emitPeer = tell;
          return () => {};
        },
      },
      clock,
      exchangeMs,
      onRejected: (from, error) => {
        warn(from, error);
        const reason = error === FULL ? 'document-full' : 'forgotten';
        if (error !== FULL && error.code !== 'CRDT_FORGOTTEN') return;
        this.#send(from, { room: name, kind: 'refused', reason });
      },
    });
  }

  /** A member tells who it is. */
  here(from: string, presence: Presence, seen: number): void {
    this.#presence.here(from, presence, seen);
  }

  get log(): RoomLog {
    return this.#dependencies.log;
  }

  /** Whether everything is on disk. */
  get isSaved(): boolean {
    return this.#saving === undefined && !this.#dependencies.log.isChanged;
  }

  /** Lets somebody in, whose copy says where it is from. Returns why not. */
  admit(
    peer: string,
    access: 'read' | 'write',
    { origin, replica = this.#replicas.get(peer) ?? 0 }: JoinRequest,
  ): RefusalReason | undefined {
    const { document } = this.#dependencies.log;
    const own = documentIdOf(document, document.version());
    if (origin.length > 0 && own.length > 0 && !isSame(origin, own)) return 'another-document';
    if (origin.length > 0 && own.length === 0) {
      // The server has lost it, or the page has it from elsewhere. It goes on as the same, once
      // somebody brings it who may write; until then readers ask again.
      if (access === 'read') return 'unavailable';
      if (!isApplied(document, origin)) return 'another-document';
      this.#save();
    }
    const isMember = this.members.has(peer);
    this.members.set(peer, access);
    this.#replicas.set(peer, replica);
    this.#sendJoined(peer);
    // Who is here already wants to know what the server has.
    if (isMember) this.#replicator.exchange([peer]);
    else this.#emitPeer({ kind: 'up', peer });
    return undefined;
  }

  remove(peer: string): void {
    if (!this.members.delete(peer)) return;
    this.#replicas.delete(peer);
    this.#settled.delete(peer);
    this.#emitPeer({ kind: 'down', peer });
    this.#presence.gone(peer);
  }

  /** What a member says. */
  receive(from: string, message: SyncMessage): void {
    const { name, log } = this.#dependencies;
    const refusal = isChange(message) ? this.#refusalOf(from, message) : undefined;
    if (refusal !== undefined) {
      this.#send(from, { room: name, kind: 'refused', reason: refusal });
      return;
    }
    if (this.#settled.get(from) !== this.#settledOf(from)) this.#sendJoined(from);
    this.#received = undefined;
    this.#deliver(from, message);
    const told = log.heldOf(this.#received ?? NOTHING);
    if (told.size > 0) this.#send(from, { room: name, kind: 'saved', known: encodeVersion(told) });
    this.#save();
  }

  /** Resolves when everything is on disk, or has failed. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#replicator.close();
    this.#presence.close();
    await this.#saving;
  }

  #apply(update: Uint8Array): VersionVector {
    const { log, random, maxDocumentBytes } = this.#dependencies;
    if (log.isEmpty) {
      begin(log.document, random);
      // Whoever is told that all is saved, and leaves, has to know which document that was.
      const bytes = documentIdOf(log.document, log.document.version());
      const message = { room: this.#dependencies.name, kind: 'update', bytes } as const;
      for (const peer of this.members.keys()) this.#send(peer, message);
    }
    // What a page has not heard of is not gone: only a server that has lost all takes its word.
    if (!log.isFresh && replacesHistory(update, log.document.version())) {
      throw prunedError('this room by a client, which must not send a snapshot');
    }
    if (log.isFullWith(update, maxDocumentBytes)) throw FULL;
    this.#received = log.apply(update);
    return this.#received;
  }

  #refusalOf(from: string, { kind, bytes }: SyncMessage): RefusalReason | undefined {
    if (this.members.get(from) === 'read') return 'read-only';
    const { log, maxDocumentBytes } = this.#dependencies;
    const size = kind === 'part' ? totalSizeOf(bytes) : bytes.length;
    return log.memory + size > maxDocumentBytes ? 'document-full' : undefined;
  }

  #sendJoined(peer: string): void {
    const { name } = this.#dependencies;
    const access = this.members.get(peer) ?? 'read';
    const settled = this.#settledOf(peer);
    this.#settled.set(peer, settled);
    this.#send(peer, { room: name, kind: 'joined', access, settled });
  }

  #settledOf(peer: string): number {
    return this.#dependencies.log.settledOf(this.#replicas.get(peer) ?? 0);
  }

  #send(to: string, message: RoomMessage): unknown {
    const isHeld = this.#held.length > 0 || !this.isSaved;
    if (!isHeld) return this.#dependencies.send(to, message);
    // Whoever does not get it asks again, and the next exchange sends what is missing.
    if (this.#heldBytes > MAX_HELD_BYTES) return 'saturated';
    this.#heldBytes += sizeOf(message);
    this.#held.push({ to, message });
    return 'queued';
  }

  #save(): void {
    if (this.#saving !== undefined || !this.#dependencies.log.isChanged) return;
    this.#saving = this.#saveAll().catch((error) => {
      this.#saving = undefined;
      this.#dependencies.failed(error);
    });
  }

  async #saveAll(): Promise<void> {
    const { log } = this.#dependencies;
    while (log.isChanged) {
      const held = this.#held.splice(0);
      await log.save();
      this.#release(held);
    }
    this.#saving = undefined;
    this.#release(this.#held.splice(0));
    if (log.isDue && !this.#isPruning) void this.#prune();
  }

  /** Forgets what is old enough, and lets others have their turn again and again. */
  async #prune(): Promise<void> {
    const { log, clock, failed } = this.#dependencies;
    this.#isPruning = true;
    try {
      const slices = log.prune();
      while (!this.#isClosed && !slices.next().done) {
        await new Promise<void>((resolve) => void clock.setTimer(0, resolve));
      }
      if (!this.#isClosed) this.#save();
    } catch (error) {
      failed(error);
    } finally {
      this.#isPruning = false;
    }
  }

  #release(held: readonly Held[]): void {
    for (const { to, message } of held) {
      this.#heldBytes -= sizeOf(message);
      // What finds no room is sent again after the next exchange.
      if (this.members.has(to) && !this.#isClosed) this.#dependencies.send(to, message);
    }
  }
}

/** While a disk is slow, so much may wait for it. */
const MAX_HELD_BYTES = 2 ** 22;

function sizeOf(message: RoomMessage): number {
  return 256 + ('bytes' in message ? message.bytes.length : 0);
}

const FULL = /* @__PURE__ */ new CrdtError('CRDT_LIMIT', 'the document is full');
const NOTHING: VersionVector = new Map();

/** False for bytes that are no update: somebody made them up. */
function isApplied(document: ServerDocument, update: Uint8Array): boolean {
  try {
    document.apply(update);
    return true;
  } catch (error) {
    if (error instanceof CrdtError) return false;
    throw error;
  }
}

function isChange({ kind }: SyncMessage): boolean {
  return kind === 'update' || kind === 'part';
}

function isSame(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, at) => byte === b[at]);
}
