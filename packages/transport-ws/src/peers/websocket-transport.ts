/**
 * Node-to-node `Transport` over WebSockets. It joins the channels of `@ds/transport` to the peer
 * connections.
 *
 * Send path: `Channel.send` -> ChannelTable (validation, size limit) -> Peering (routing) -> Link
 * -> FrameWriter -> FrameSocket. The receive path is the reverse, with FrameReader.
 */
import { runDetached } from '@ds/internal';
import {
  type Channel,
  checkNodeId,
  type NodeId,
  type PeerEvent,
  type Transport,
  type TransportStatus,
  type Unsubscribe,
} from '@ds/transport';
import { MAX_UNAUTHENTICATED_BYTES } from '../authentication/handshake.ts';
import type { RefusalReason } from '../connection/close-reason.ts';
import { checkPeer } from '../connection/common-options.ts';
import { LoopbackTable } from '../connection/loopback.ts';
import type { UpgradingServer } from '../node/listen-options.ts';
import type { Listening } from '../node/server-socket.ts';
import { type Network, nodeNetwork } from '../node/socket.ts';
import { type ResolvedOptions, resolveOptions, type WebSocketTransportOptions } from './options.ts';
import { Peering, type PeerLink } from './peering.ts';

/** The result of {@link WebSocketTransport.status}. */
export interface WebSocketTransportStatus extends TransportStatus {
  /** Connections rejected or closed because of a peer's behaviour, counted by reason. */
  readonly refused: Readonly<Record<RefusalReason, number>>;
  /** Connection state for each configured peer and each connected inbound peer. */
  readonly links: Readonly<Record<NodeId, PeerLink>>;
}

/**
 * A cluster node's transport. `close()` sends queued messages first; an unresponsive peer delays it
 * by at most one second.
 */
export interface WebSocketTransport extends Transport, AsyncDisposable {
  /** The bound port, or undefined for a node that only dials. */
  readonly port: number | undefined;
  /**
   * The underlying HTTP server. A client listener can share it with
   * `listen: { server, path:
'/clients' }`, and must be closed before this transport. Undefined for
   * a node that only dials.
   */
  readonly server: UpgradingServer | undefined;
  /**
   * Adds or updates the URL of peer `id` and keeps a connection to it. After a change, the outbound
   * connection to the old URL is closed and the new one is dialled immediately. An unchanged URL is
   * a no-op, so the caller may reapply a whole member list.
   *
   * @throws {RangeError} for an invalid node id or WebSocket URL.
   */
  setPeer(id: NodeId, url: string): void;
  /**
   * Stops dialling `id`, flushes queued messages and closes the connection. If that node still
   * dials this one, `accept` decides whether it is admitted.
   */
  removePeer(id: NodeId): void;
  /** Returns why `peer` is disconnected, or undefined if it is connected. */
  problemWith(peer: NodeId): Error | undefined;
  /** Returns the transport's counters, the rejections by reason and the state of each link. */
  status(): WebSocketTransportStatus;
}

/**
 * Listens if `listen` is set, starts dialling `peers`, and resolves without waiting for them.
 * `onPeer` reports each connection.
 *
 * @throws {TypeError | RangeError} for invalid options.
 * @throws {WebSocketTransportError} `WS_TRANSPORT_PORT_IN_USE`, `WS_TRANSPORT_CANNOT_LISTEN`.
 * @example
 * ```ts
 * await using node = await openWebSocketTransport({
 *   self: 'a',
 *   key, // the same random bytes on every node
 *   listen: { host: '0.0.0.0', port: 7300 },
 *   peers: { b: 'ws://10.0.0.2:7300' },
 * });
 * node.channel('chat', String).onMessage((from, text) => console.log(from, text));
 * ```
 */
export function openWebSocketTransport(
  options: WebSocketTransportOptions,
): Promise<WebSocketTransport> {
  return runDetached(() => openTransportOn(nodeNetwork, options));
}

/** {@link openWebSocketTransport} with an injected network, for tests. */
export async function openTransportOn(
  network: Network,
  options: WebSocketTransportOptions,
): Promise<WebSocketTransport> {
  const resolved = resolveOptions(options);
  options.signal?.throwIfAborted();
  const node = new Node(resolved, network);
  await node.open(options.signal);
  return node;
}

class Node implements WebSocketTransport {
  readonly self: NodeId;
  readonly maxMessageBytes: number;
  readonly #options: ResolvedOptions;
  readonly #network: Network;
  readonly #table: LoopbackTable;
  readonly #peering: Peering;
  #listening: Listening | undefined;
  #closing: Promise<void> | undefined;

  constructor(options: ResolvedOptions, network: Network) {
    this.self = options.self;
    this.maxMessageBytes = options.maxMessageBytes;
    this.#options = options;
    this.#network = network;
    this.#peering = new Peering(options, network, {
      changed: (event) => this.#table.peerChanged(event),
      acceptsViews: (channel) => this.#table.acceptsViews(channel),
      deliver: (from, channel, plain) => this.#table.deliver(from, channel, plain),
      drained: (peer) => this.#table.drain(peer),
    });
    this.#table = new LoopbackTable(
      options,
      (peer) => this.#peering.connected(peer),
      (rejection) => this.#peering.problems.undecodable(rejection),
    );
  }

  async open(signal: AbortSignal | undefined): Promise<void> {
    const { listen } = this.#options;
    if (listen !== undefined) {
      this.#listening = await this.#network.listen({
        ...this.#options,
        listen,
        maxUnauthenticatedBytes: MAX_UNAUTHENTICATED_BYTES,
        connected: (socket) => this.#peering.arrived(socket),
        refused: (reason) => this.#peering.refused(reason),
        signal,
      });
    }
    this.#peering.start();
  }

  get port(): number | undefined {
    return this.#listening?.port;
  }

  get server(): UpgradingServer | undefined {
    return this.#listening?.server;
  }

  channel<M>(name: string, decode: (plain: unknown) => M): Channel<M> {
    return this.#table.open(name, decode);
  }

  peers(): Iterable<NodeId> {
    return this.#peering.ids();
  }

  onPeer(listener: (event: PeerEvent) => void): Unsubscribe {
    return this.#table.onPeer(listener);
  }

  setPeer(id: NodeId, url: string): void {
    checkPeer(id, url);
    if (id !== this.self) this.#peering.setPeer(id, url);
  }

  removePeer(id: NodeId): void {
    checkNodeId(id);
    this.#peering.removePeer(id);
  }

  problemWith(peer: NodeId): Error | undefined {
    return peer === this.self ? undefined : this.#peering.problemWith(peer);
  }

  flush(): void {
    this.#peering.flush();
  }

  status(): WebSocketTransportStatus {
    return {
      self: this.self,
      peers: this.#peering.ids(),
      ...this.#table.counts(),
      refused: this.#peering.refusals(),
      links: this.#peering.links(),
    };
  }

  close(): Promise<void> {
    if (this.#closing === undefined) {
      // Assigned before anything closes, because a 'down' listener may call `close` re-entrantly.
      let settle: (closed: Promise<void>) => void = () => {};
      this.#closing = new Promise((resolve) => (settle = resolve));
      settle(this.#close());
    }
    return this.#closing;
  }

  async #close(): Promise<void> {
    const gone = this.#peering.close();
    this.#table.close();
    await Promise.all([gone, this.#listening?.close()]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
