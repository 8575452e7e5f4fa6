/**
 * Dials peers, admits inbound connections, reconnects, and keeps one connection per pair of nodes.
 *
 * A simultaneous open creates two connections. The node with the smaller id breaks the tie once the
 * other node has authenticated on its inbound connection:
 * - If its own outbound connection is up, it rejects the inbound one ('superseded'). The exception
 *   is when the dialer reports that very session as lost, meaning that it is half-open.
 * - If its own dial is still in progress, it abandons that dial and admits the inbound one.
 *
 * The node with the larger id admits and keeps dialling. The first connection up closes the other.
 *
 * An inbound connection comes up and replaces an older one only on READY, so an abandoned dial
 * replaces nothing.
 *
 * A node dials only while disconnected. A second connection from the same instance (process)
 * therefore means that it lost the first, which is replaced. A connection from another instance is
 * either a duplicate node id or a restart after power loss. It is rejected ('duplicate-id') until
 * the first times out, after at most `deadAfterMs`. A killed process need not wait, because its
 * operating system closes its sockets.
 *
 * Invariants: at most one connection per peer is up; incarnations increase with every `up`; `up`
 * and `down` events alternate for each peer.
 */

import type { Timer } from '@ds/clock';
import { isThenable } from '@ds/internal';
import type { Backoff } from '@ds/resilience';
import type { NodeId, PeerEvent } from '@ds/transport';
import {
  type Authenticated,
  type HandshakeOptions,
  INSTANCE_BYTES,
  NO_SESSION,
  NONCE_BYTES,
} from '../authentication/handshake.ts';
import { RefusalCounts, type RefusalReason } from '../connection/close-reason.ts';
import { ConnectionErrors, type Ending, notConnected } from '../connection/connection-errors.ts';
import { offerNumbers } from '../connection/frame-numbers.ts';
import type { FrameSocket } from '../connection/frame-socket.ts';
import type { Network } from '../node/socket.ts';
import type { ResolvedOptions } from './options.ts';
import { type ConnectionHost, PeerConnection } from './peer-connection.ts';

/** Diagnostic state of the connection to one peer. */
export interface PeerLink {
  /** The URL to dial, or undefined for an inbound-only peer. */
  readonly url: string | undefined;
  /**
   * Changes with each `setPeer` for this peer, even with the same URL, so that a caller can tell whether
   * another has asked for the peer since. Absent before the first.
   */
  readonly revision?: number | undefined;
  /** `waiting` means disconnected, awaiting a redial or an inbound connection. */
  readonly state: 'up' | 'connecting' | 'waiting';
  /** Failed dials since the last stable connection. */
  readonly failures: number;
  /** Why the last attempt failed, or the last connection ended. */
  readonly problem: string | undefined;
}

export interface PeeringEvents {
  readonly changed: (event: PeerEvent) => void;
  readonly acceptsViews: (channel: string) => boolean;
  readonly deliver: (from: NodeId, channel: string, plain: unknown) => void;
  readonly drained: (peer: NodeId) => void;
}

interface Peer {
  readonly id: NodeId;
  /** Undefined for an inbound-only peer. */
  url: string | undefined;
  revision?: number;
  readonly backoff: Backoff;
  up: PeerConnection | undefined;
  dial: PeerConnection | undefined;
  admitted: PeerConnection | undefined;
  redial: Timer | undefined;
  lostSession: string;
  ending: Ending | undefined;
}

export class Peering implements ConnectionHost {
  readonly options: ResolvedOptions;
  readonly #network: Network;
  readonly #events: PeeringEvents;
  #lastRevision = 0;
  readonly #instance: Buffer;
  readonly #refused = new RefusalCounts();
  readonly problems: ConnectionErrors;
  readonly #peers = new Map<NodeId, Peer>();
  /** All connections with an open socket, including those in the handshake. */
  readonly #connections = new Set<PeerConnection>();
  #allGone: (() => void) | undefined;
  #incarnation = 0;
  #closed = false;

  constructor(options: ResolvedOptions, network: Network, events: PeeringEvents) {
    this.options = options;
    this.#network = network;
    this.#events = events;
    this.#instance = network.randomBytes(INSTANCE_BYTES);
    const { onProblem = ({ message }) => network.warn(message), onHandlerError } = options;
    this.problems = new ConnectionErrors(onProblem, onHandlerError);
    for (const [id, url] of options.peers) this.#peer(id).url = url;
  }

  /** Starts dialling. */
  start(): void {
    for (const peer of this.#peers.values()) this.#dial(peer);
  }

  /** Adds or updates the URL of `id` and keeps a connection to it. */
  setPeer(id: NodeId, url: string): void {
    const peer = this.#peer(id);
    peer.revision = ++this.#lastRevision;
    if (peer.url === url) return;
    peer.url = url;
    peer.backoff.reset();
    // Closes outbound connections to the old URL. An inbound connection is kept.
    for (const old of [peer.dial, peer.up]) {
      if (old?.dialled) old.close('the address has changed');
    }
    this.#dial(peer);
  }

  /** Stops dialling `id` and closes the connection to it. */
  removePeer(id: NodeId): void {
    const peer = this.#peers.get(id);
    if (peer === undefined) return;
    peer.url = undefined;
    peer.redial?.cancel();
    peer.redial = undefined;
    for (const old of [peer.dial, peer.admitted, peer.up]) old?.close('the peer was removed');
    this.#forget(peer);
  }

  /** Returns the established connection to `id`, if any. */
  connected(id: NodeId): PeerConnection | undefined {
    return this.#peers.get(id)?.up;
  }

  ids(): NodeId[] {
    return [...this.#peers.values()].filter(({ up }) => up !== undefined).map(({ id }) => id);
  }

  links(): Record<NodeId, PeerLink> {
    const link = ({ url, revision, up, dial, admitted, backoff, ending }: Peer): PeerLink => ({
      url,
      ...(revision !== undefined && { revision }),
      state: up ? 'up' : (dial ?? admitted) ? 'connecting' : 'waiting',
      failures: backoff.attempt,
      problem: ending?.problem,
    });
    return Object.fromEntries([...this.#peers.values()].map((peer) => [peer.id, link(peer)]));
  }

  /** Returns the reason why `id` is disconnected, or undefined if it is connected. */
  problemWith(id: NodeId): Error | undefined {
    const peer = this.#peers.get(id);
    return peer?.up ? undefined : notConnected(id, peer?.url, peer?.ending);
  }

  refusals(): Readonly<Record<RefusalReason, number>> {
    return this.#refused.snapshot();
  }

  flush(): void {
    for (const { up } of this.#peers.values()) up?.flush();
  }

  /** Starts the handshake on an inbound connection. */
  arrived(socket: FrameSocket): void {
    if (this.#closed) socket.destroy();
    else this.#connections.add(new PeerConnection(this, socket, this.#handshake(), undefined));
  }

  /** Resolves when all sockets have closed, within one second if a peer does not respond. */
  close(): Promise<void> {
    this.#closed = true;
    for (const peer of this.#peers.values()) peer.redial?.cancel();
    for (const connection of [...this.#connections]) connection.close('the node closed');
    return new Promise((resolve) => {
      this.#allGone = resolve;
      if (this.#connections.size === 0) resolve();
    });
  }

  lostSession(peer: NodeId): string {
    return this.#peers.get(peer)?.lostSession ?? NO_SESSION;
  }

  admit(connection: PeerConnection, proof: Authenticated): RefusalReason | undefined {
    const { maxConnections, self } = this.options;
    const peer = this.#peers.get(proof.peer);
    for (const rival of [peer?.up, peer?.admitted]) {
      if (rival && rival.peerInstance !== proof.peerInstance) return 'duplicate-id';
    }
    if (peer?.up === undefined && this.#incoming() >= maxConnections) return 'too-many-connections';
    const ours = peer && self < proof.peer ? peer : undefined;
    if (ours?.up?.dialled && proof.lostSession !== ours.up.session) return 'superseded';
    const admitting = this.#peer(proof.peer);
    const older = admitting.admitted;
    // Set first, so that closing the connections below does not trigger a redial.
    admitting.admitted = connection;
    admitting.redial?.cancel();
    admitting.redial = undefined;
    older?.destroy('the peer reconnected');
    ours?.dial?.close('the peer dialled too');
    if (ours?.up?.dialled) ours.up.destroy('the peer lost this connection');
    return undefined;
  }

  established(connection: PeerConnection): void {
    const peer = this.#peer(connection.peer);
    // Closes the old connection first, which emits 'down'. The new one still suppresses a redial.
    peer.up?.close('replaced by another connection');
    for (const other of [peer.dial, peer.admitted]) {
      if (other !== connection) other?.close('another connection came up first');
    }
    // A 'down' listener may have closed the transport.
    if (connection.state !== 'up') return;
    peer.dial = undefined;
    peer.admitted = undefined;
    peer.redial?.cancel();
    peer.redial = undefined;
    peer.ending = undefined;
    peer.up = connection;
    connection.incarnation = this.#incarnation += 1;
    connection.upSinceMs = this.options.clock.monotonic();
    this.#emitPeerEvent('up', connection);
  }

  ended(connection: PeerConnection, ending: Ending): void {
    const peer = this.#peers.get(connection.peer);
    if (peer === undefined) return;
    if (connection === peer.up) {
      this.#lost(peer, connection, ending);
    } else if (connection === peer.dial) {
      peer.dial = undefined;
      // When two nodes dial each other at once, one of the two connections is dropped. That is no
      // failure, so count one only if the peer has no other connection that is up or admitted.
      if (peer.up === undefined && peer.admitted === undefined)
        this.#failed(peer, ending, peer.backoff.attempt + 1);
    } else if (connection === peer.admitted) {
      peer.admitted = undefined;
      peer.lostSession = connection.session;
    }
    this.#redialLater(peer);
    this.#forget(peer);
  }

  gone(connection: PeerConnection): void {
    this.#connections.delete(connection);
    if (this.#connections.size === 0) this.#allGone?.();
  }

  refused(reason: RefusalReason, connection?: PeerConnection): void {
    this.#refused.add(reason);
    // Outbound connections are reported separately, as failed dials with their URL.
    if (!connection?.dialled) this.problems.refused(reason, connection?.peer || undefined);
  }

  acceptsViews(channel: string): boolean {
    return this.#events.acceptsViews(channel);
  }

  deliver(from: NodeId, channel: string, plain: unknown): void {
    this.#events.deliver(from, channel, plain);
  }

  drained(peer: NodeId): void {
    this.#events.drained(peer);
  }

  accepts(id: NodeId): boolean | Promise<boolean> {
    const { accept, onHandlerError } = this.options;
    // An error in the user's `accept` is reported like a handler error.
    const report = (error: unknown): boolean => {
      if (onHandlerError) onHandlerError(error);
      else void Promise.reject(error);
      return false;
    };
    try {
      const verdict: unknown = accept(id);
      return isThenable(verdict)
        ? Promise.resolve(verdict).then(Boolean, report)
        : Boolean(verdict);
    } catch (error) {
      return report(error);
    }
  }

  #failed(peer: Peer, ending: Ending, failures: number): void {
    peer.ending = ending;
    if (!this.#closed) this.problems.failed(peer.id, peer.url, ending, failures);
  }

  #lost(peer: Peer, connection: PeerConnection, ending: Ending): void {
    peer.up = undefined;
    peer.lostSession = connection.session;
    // Only a connection that lasted `deadAfterMs` resets the backoff, so flapping still backs off.
    const upMs = this.options.clock.monotonic() - connection.upSinceMs;
    if (upMs >= this.options.deadAfterMs) {
      peer.backoff.reset();
      this.problems.reset(peer.id);
    }
    this.#failed(peer, ending, peer.backoff.attempt + 1);
    this.#emitPeerEvent('down', connection);
  }

  #emitPeerEvent(kind: 'up' | 'down', { peer, incarnation }: PeerConnection): void {
    this.#events.changed({ kind, peer, incarnation });
  }

  #dial(peer: Peer): void {
    if (this.#closed || peer.url === undefined || !this.#idle(peer)) return;
    peer.redial?.cancel();
    peer.redial = undefined;
    const socket = this.#network.dial(peer.url, this.options);
    peer.dial = new PeerConnection(this, socket, this.#handshake(), peer.id);
    this.#connections.add(peer.dial);
  }

  #redialLater(peer: Peer): void {
    if (this.#closed || peer.url === undefined || !this.#idle(peer) || peer.redial) return;
    peer.redial = this.options.clock.setTimer(peer.backoff.nextMs(), () => {
      peer.redial = undefined;
      this.#dial(peer);
    });
  }

  #idle({ up, dial, admitted }: Peer): boolean {
    return up === undefined && dial === undefined && admitted === undefined;
  }

  #peer(id: NodeId): Peer {
    return this.#peers.getOrInsertComputed(id, () => ({
      id,
      url: undefined,
      backoff: this.options.newBackoff(),
      up: undefined,
      dial: undefined,
      admitted: undefined,
      redial: undefined,
      lostSession: NO_SESSION,
      ending: undefined,
    }));
  }

  /** Drops the state of an inbound-only peer once it has no connection. */
  #forget(peer: Peer): void {
    if (peer.url === undefined && this.#idle(peer)) this.#peers.delete(peer.id);
  }

  #incoming(): number {
    let count = 0;
    for (const { up, admitted } of this.#peers.values()) {
      if (admitted || (up && !up.dialled)) count += 1;
    }
    return count;
  }

  #handshake(): HandshakeOptions {
    const { self, key, acceptedKeys } = this.options;
    const nonce = offerNumbers(this.#network.randomBytes(NONCE_BYTES));
    return { self, key, acceptedKeys, instance: this.#instance, nonce };
  }
}
