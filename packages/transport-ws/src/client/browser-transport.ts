/**
 * Client transport for browsers and other programs without the cluster key. It dials the client
 * listeners of the given nodes and reconnects automatically.
 *
 * Framing, batching and limits are shared with node-to-node connections. Only the handshake
 * (client-handshake.ts) and the platform layer (browser-socket.ts, the codec) differ.
 */

import type {
  Channel,
  NodeId,
  PeerEvent,
  Transport,
  TransportStatus,
  Unsubscribe,
} from '@ds/transport';
import { CLIENT_INSTANCE_BYTES } from '../authentication/client-handshake.ts';
import { RefusalCounts, type RefusalReason } from '../connection/close-reason.ts';
import { checkPeer } from '../connection/common-options.ts';
import { ConnectionErrors, notConnected } from '../connection/connection-errors.ts';
import { offerNumbers } from '../connection/frame-numbers.ts';
import { LoopbackTable } from '../connection/loopback.ts';
import {
  type BrowserTransportOptions,
  type ResolvedBrowserOptions,
  resolveBrowserOptions,
} from './browser-options.ts';
import { onOnline, randomBytes, warn } from './browser-socket.ts';
import { type NodeEvents, type NodeLink, OutboundClient } from './outbound-client.ts';

/** The result of {@link BrowserTransport.status}. */
export interface BrowserTransportStatus extends TransportStatus {
  /** Connections that this client closed because of a node's behaviour, counted by reason. */
  readonly refused: Readonly<Record<RefusalReason, number>>;
  /** Connection state for each entry of `nodes`. */
  readonly links: Readonly<Record<NodeId, NodeLink>>;
}

/** A client's transport. Its peers are the nodes that it is connected to. */
export interface BrowserTransport extends Transport, AsyncDisposable {
  /** Returns why the node `peer` is disconnected, or undefined if it is connected. */
  problemWith(peer: NodeId): Error | undefined;
  /** Returns the transport's counters, the rejections by reason and the state of each link. */
  status(): BrowserTransportStatus;
  /**
   * Dials every disconnected node immediately, skipping the backoff. Called automatically when a
   * browser comes back online.
   */
  reconnect(): void;
  /**
   * Adds a node or changes its URL, and dials it. An unchanged URL is a no-op.
   * @throws {TypeError | RangeError} for an invalid node id or WebSocket URL.
   */
  setNode(id: NodeId, url: string): void;
  /** Closes the connection to a node and stops dialling it. */
  removeNode(id: NodeId): void;
}

/**
 * Starts dialling `nodes` and returns synchronously, even when offline. `onPeer` reports each
 * connection.
 *
 * @throws {TypeError | RangeError} for invalid options.
 * @example
 * ```ts
 * const nodes = { a: 'wss://a.example/clients' };
 * const client = openBrowserTransport({ self: 'alice/tab-1', nodes, token });
 * const chat = client.channel('chat', String);
 * client.onPeer(({ kind, peer }) => kind === 'up' && chat.send(peer, 'hello'));
 * ```
 */
export function openBrowserTransport(options: BrowserTransportOptions): BrowserTransport {
  return openClient(resolveBrowserOptions(options));
}

export function openClient(options: ResolvedBrowserOptions): BrowserTransport {
  const client = new Client(options);
  client.reconnect();
  return client;
}

class Client implements BrowserTransport {
  readonly self: NodeId;
  readonly maxMessageBytes: number;
  readonly #table: LoopbackTable;
  readonly #refused = new RefusalCounts();
  readonly #errors: ConnectionErrors;
  readonly #nodes = new Map<NodeId, OutboundClient>();
  readonly #options: ResolvedBrowserOptions;
  readonly #instance = offerNumbers(randomBytes(CLIENT_INSTANCE_BYTES));
  /** Resolves when the sockets of all removed nodes have closed. */
  #removed: Promise<unknown> | undefined;
  readonly #forgetOnline: () => void;
  #incarnation = 0;
  #closing: Promise<void> | undefined;

  constructor(options: ResolvedBrowserOptions) {
    const { self, maxMessageBytes, nodes } = options;
    this.self = self;
    this.#options = options;
    this.maxMessageBytes = maxMessageBytes;
    const { onProblem = ({ message }) => warn(message), onHandlerError } = options;
    this.#errors = new ConnectionErrors(onProblem, onHandlerError);
    this.#table = new LoopbackTable(
      options,
      (node) => this.#nodes.get(node),
      (rejection) => this.#errors.undecodable(rejection),
    );
    for (const [node, url] of nodes) this.#nodes.set(node, this.#connection(node, url));
    this.#forgetOnline = onOnline(() => this.reconnect());
  }

  channel<M>(name: string, decode: (plain: unknown) => M): Channel<M> {
    return this.#table.open(name, decode);
  }

  peers(): Iterable<NodeId> {
    return this.#up();
  }

  onPeer(listener: (event: PeerEvent) => void): Unsubscribe {
    return this.#table.onPeer(listener);
  }

  problemWith(peer: NodeId): Error | undefined {
    if (peer === this.self) return undefined;
    const node = this.#nodes.get(peer);
    return node ? node.problem() : notConnected(peer, undefined, undefined);
  }

  reconnect(): void {
    for (const node of this.#nodes.values()) node.dial();
  }

  setNode(id: NodeId, url: string): void {
    checkPeer(id, url);
    if (id === this.self || this.#nodes.get(id)?.url === url) return;
    this.removeNode(id);
    // A 'down' listener may have closed the transport or set the node.
    if (this.#closing || this.#nodes.has(id)) return;
    const node = this.#connection(id, url);
    this.#nodes.set(id, node);
    node.dial();
  }

  removeNode(id: NodeId): void {
    const node = this.#nodes.get(id);
    if (this.#closing || !node) return;
    this.#nodes.delete(id);
    this.#errors.reset(id);
    this.#removed = Promise.all([node.close(), this.#removed]);
  }

  status(): BrowserTransportStatus {
    return {
      self: this.self,
      peers: this.#up(),
      ...this.#table.counts(),
      refused: this.#refused.snapshot(),
      links: Object.fromEntries([...this.#nodes].map(([id, node]) => [id, node.link()])),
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

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #up(): NodeId[] {
    return [...this.#nodes].filter(([, { isUp }]) => isUp).map(([id]) => id);
  }

  #connection(peer: NodeId, url: string): OutboundClient {
    const options = this.#options;
    const to = { node: peer, url, instance: this.#instance };
    let incarnation = 0;
    const events: NodeEvents = {
      up: () => {
        this.#incarnation += 1;
        incarnation = this.#incarnation;
        this.#table.peerChanged({ kind: 'up', peer, incarnation });
      },
      down: () => this.#table.peerChanged({ kind: 'down', peer, incarnation }),
      deliver: (channel, plain) => this.#table.deliver(peer, channel, plain),
      drained: () => this.#table.drain(peer),
      refused: (reason) => this.#refused.add(reason),
      failed: (error) => {
        if (options.onHandlerError) options.onHandlerError(error);
        else void Promise.reject(error);
      },
    };
    return new OutboundClient(to, options, events, this.#errors);
  }

  async #close(): Promise<void> {
    this.#forgetOnline();
    const gone = [...this.#nodes.values()].map((node) => node.close());
    this.#table.close();
    await Promise.all([...gone, this.#removed]);
  }
}
