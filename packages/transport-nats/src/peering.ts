/**
 * Discovers peers, authenticates them, and keeps one session with each.
 *
 * 1. Every node broadcasts ANNOUNCE on each heartbeat.
 * 2. A node without a session with the announcer sends HELLO with its challenge.
 * 3. The other answers WELCOME with both challenges. The first node starts the session.
 * 4. It sends CONFIRM with both challenges, and the other starts the session too.
 *
 * A node has one challenge per peer until a session consumes it. Repeated and simultaneous
 * handshakes therefore yield the same session, and no session key is used twice.
 *
 * Invariant: only a packet that echoes the current challenge starts or replaces a session, so a
 * replayed packet does neither.
 */

import { Buffer } from 'node:buffer';
import type { Timer } from '@ds/clock';
import { isThenable } from '@ds/internal';
import type { ChannelTable, NodeId } from '@ds/transport';
import type { ResolvedOptions } from './options.ts';
import {
  ANNOUNCE,
  CLOSE,
  CONFIRM,
  DATA,
  HANDSHAKE_BYTES,
  type Handshake,
  HELLO,
  NONCE_BYTES,
  readHandshake,
  SESSION_OVERHEAD_BYTES,
  SessionCipher,
  VERSION,
  WELCOME,
  writeHandshake,
} from './packet-encryption.ts';
import type { Problems } from './problems.ts';
import { Session } from './session.ts';
import { Subjects, senderOf } from './subjects.ts';

const NO_NONCE = Buffer.alloc(NONCE_BYTES);

/** What the protocol needs from its environment. */
export interface Wire {
  /** Sends a packet, or discards it while there is no connection. */
  publish(subject: string, packet: Buffer): void;
  /**
   * Is called once per heartbeat, and may end the connection. Returns whether the node has received
   * all that had reached the server, so that a peer's silence is that peer's own.
   */
  checkServer(): boolean;
  maxPayloadBytes(): number;
  randomBytes(length: number): Buffer;
}

interface Peer {
  readonly session: Session;
  readonly instance: Buffer;
  readonly incarnation: number;
}

export class Peering {
  readonly #options: ResolvedOptions;
  readonly #wire: Wire;
  readonly #table: ChannelTable;
  readonly #problems: Problems;
  readonly #subjects: Subjects;
  readonly #instance: Buffer;
  readonly #peers = new Map<NodeId, Peer>();
  /** The same sessions by inbound subject, which saves parsing it for each packet. */
  readonly #inbound = new Map<string, Session>();
  readonly #challenges = new Map<NodeId, { readonly nonce: Buffer; idleMs: number }>();
  /** The peers at the time when the server connection was lost. */
  #interrupted: NodeId[] = [];
  #incarnation = 0;
  /** Set between `start` and `stop`. */
  #timer: Timer | undefined;

  constructor(options: ResolvedOptions, wire: Wire, table: ChannelTable, problems: Problems) {
    this.#options = options;
    this.#wire = wire;
    this.#table = table;
    this.#problems = problems;
    this.#subjects = new Subjects(options.cluster, options.self);
    this.#instance = wire.randomBytes(NONCE_BYTES);
  }

  ids(): NodeId[] {
    return [...this.#peers.keys()];
  }

  sessionWith(id: NodeId): Session | undefined {
    return this.#peers.get(id)?.session;
  }

  /** Call when the server connection is up. */
  start(): void {
    this.#heartbeat();
    // These peers may still hold the old session, and then ignore announcements.
    for (const id of this.#interrupted.splice(0)) this.#hello(id);
  }

  /** Ends every session. Call when the server connection is lost or about to close. */
  stop(): void {
    if (this.#timer === undefined) return;
    this.#timer.cancel();
    this.#timer = undefined;
    this.#interrupted = this.ids();
    for (const id of this.#interrupted) this.#end(id);
  }

  flush(): void {
    for (const { session } of this.#peers.values()) session.flush();
  }

  /** Handles a NATS message from an untrusted publisher. */
  receive(subject: string, packet: Buffer): void {
    // An empty message is another node's check of its permissions.
    if (this.#timer === undefined || packet.length === 0) return;
    const kind = packet[1] ?? 0;
    const isSessionPacket =
      kind >= DATA && kind <= CLOSE && packet.length >= SESSION_OVERHEAD_BYTES;
    const session = this.#inbound.get(subject);
    if (session !== undefined && isSessionPacket && packet[0] === VERSION) {
      session.receive(packet);
      return;
    }
    const id = senderOf(subject);
    const isHandshake = kind >= ANNOUNCE && kind <= CONFIRM && packet.length === HANDSHAKE_BYTES;
    if (id === undefined || !(isHandshake || isSessionPacket)) {
      this.#problems.dropped(id, 'malformed');
    } else if (packet[0] !== VERSION) {
      this.#problems.dropped(id, 'wrong-version');
    } else if (isSessionPacket) {
      this.#problems.dropped(id, 'stale');
    } else {
      const handshake = readHandshake(this.#options.key, subject, packet);
      if (handshake === undefined) this.#problems.dropped(id, 'wrong-key');
      else if (!handshake.instance.equals(this.#instance)) this.#handshake(id, handshake);
    }
  }

  /**
   * A function that is not `async` passes validation, and may still return a promise. The packet then
   * waits for that, as if the network had delayed it.
   */
  #admit(id: NodeId, handshake: Handshake): void {
    const verdict: unknown = this.#options.accept(id);
    const decide = (isAccepted: unknown): void => {
      if (isAccepted) this.#handshake(id, handshake, true);
      else this.#problems.dropped(id, 'not-accepted');
    };
    if (!isThenable(verdict)) decide(verdict);
    else {
      void Promise.resolve(verdict).then(
        (isAccepted) => this.#timer !== undefined && decide(isAccepted),
        () => this.#timer !== undefined && decide(false),
      );
    }
  }

  /**
   * Handles an authentic handshake packet from node `id`. If `id` is this node's own id, the same
   * challenge and response prove that another running process uses it, which is then reported.
   */
  #handshake(id: NodeId, handshake: Handshake, isAccepted = false): void {
    const { kind, instance, nonce, echo } = handshake;
    const peer = this.#peers.get(id);
    const isSelf = id === this.#options.self;
    if (peer !== undefined && !peer.instance.equals(instance)) {
      this.#problems.dropped(id, 'duplicate-id');
    } else if (!isSelf && peer === undefined && !isAccepted) {
      this.#admit(id, handshake);
    } else if (kind === ANNOUNCE) {
      if (peer === undefined) this.#hello(id);
    } else if (kind === HELLO) {
      this.#send(this.#subjects.to(id), WELCOME, this.#challengeFor(id), nonce);
    } else if (!this.#challenges.get(id)?.nonce.equals(echo)) {
      this.#problems.dropped(id, 'stale');
    } else {
      this.#challenges.delete(id);
      if (isSelf) {
        this.#problems.duplicated();
        return;
      }
      this.#end(id);
      // A listener of the `down` event may have closed the transport.
      if (this.#timer === undefined) return;
      if (kind === WELCOME) this.#send(this.#subjects.to(id), CONFIRM, echo, nonce);
      this.#begin(id, instance, echo, nonce);
    }
  }

  #begin(id: NodeId, instance: Buffer, ours: Buffer, theirs: Buffer): void {
    const { key } = this.#options;
    const [to, from] = [this.#subjects.to(id), this.#subjects.from(id)];
    const session = new Session(this.#options, {
      outbound: new SessionCipher(key, to, ours, theirs),
      inbound: new SessionCipher(key, from, theirs, ours),
      maxPayloadBytes: () => Math.min(this.#wire.maxPayloadBytes(), this.#options.maxPayloadBytes),
      publish: (packet) => this.#wire.publish(to, packet),
      deliver: (channel, plain) => this.#table.deliver(id, channel, plain),
      drained: () => this.#table.drain(id),
      dropped: (reason) => this.#problems.dropped(id, reason),
      ended: (reason) => {
        if (reason === undefined) this.#problems.lost(id, 'closed the session');
        else this.#problems.dropped(id, reason);
        this.#problems.interrupted(id, session.unconfirmedPacketBytes);
        this.#end(id);
        // After invalid data, the next announcement paces the retry.
        if (reason === 'gap') this.#hello(id);
      },
    });
    const incarnation = ++this.#incarnation;
    this.#peers.set(id, { session, instance, incarnation });
    this.#inbound.set(from, session);
    this.#problems.connected(id);
    this.#table.peerChanged({ kind: 'up', peer: id, incarnation });
  }

  #end(id: NodeId): void {
    const peer = this.#peers.get(id);
    if (peer === undefined) return;
    this.#peers.delete(id);
    this.#inbound.delete(this.#subjects.from(id));
    peer.session.close();
    this.#table.peerChanged({ kind: 'down', peer: id, incarnation: peer.incarnation });
  }

  #heartbeat(): void {
    const { clock, heartbeatIntervalMs, deadAfterMs } = this.#options;
    this.#timer?.cancel();
    this.#timer = clock.setTimer(heartbeatIntervalMs, () => this.#heartbeat());
    const countsSilence = this.#wire.checkServer();
    this.#send(this.#subjects.toAll, ANNOUNCE, NO_NONCE, NO_NONCE);
    for (const [id, challenge] of this.#challenges) {
      if (challenge.idleMs >= deadAfterMs) this.#challenges.delete(id);
      challenge.idleMs += heartbeatIntervalMs;
    }
    for (const [id, { session }] of this.#peers) {
      if (session.heartbeat(countsSilence)) continue;
      this.#problems.lost(id, `was silent for ${deadAfterMs} ms`);
      this.#problems.interrupted(id, session.unconfirmedPacketBytes);
      this.#end(id);
    }
  }

  #hello(id: NodeId): void {
    if (this.#timer === undefined) return;
    this.#send(this.#subjects.to(id), HELLO, this.#challengeFor(id), NO_NONCE);
  }

  #challengeFor(id: NodeId): Buffer {
    const nonce = this.#challenges.get(id)?.nonce ?? this.#wire.randomBytes(NONCE_BYTES);
    this.#challenges.set(id, { nonce, idleMs: 0 });
    return nonce;
  }

  #send(subject: string, kind: number, nonce: Buffer, echo: Buffer): void {
    const handshake = { kind, instance: this.#instance, nonce, echo };
    this.#wire.publish(subject, writeHandshake(this.#options.key, subject, handshake));
  }
}
