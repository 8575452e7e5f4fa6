/**
 * In-process network for tests, demos and co-located nodes. Links can be cut and healed to test
 * partitions.
 *
 * Each batch of messages is delivered by one timer, so the clock controls delivery: the system
 * clock after the current task, a manual clock when it advances.
 *
 * Invariants: at most `maxQueuedBytes` are in flight on a link; a cut discards the link's in-flight
 * messages. Cost: one O(size) copy per message.
 */

import { type Clock, systemClock } from '@ds/clock';
import {
  bindDetached,
  CLOCK,
  callable,
  checkOptions,
  type Fields,
  number,
  positive,
  SharedTimer,
} from '@ds/internal';
import { ChannelTable, checkNodeId, type HandlerErrorListener } from './channel-table.ts';
import { TransportError } from './errors.ts';
import type {
  Channel,
  NodeId,
  PeerEvent,
  SendResult,
  Transport,
  TransportStatus,
  Unsubscribe,
} from './transport.ts';
import { copyPlain } from './transport.ts';

/** Options of {@link MemoryNetwork}. */
export interface MemoryNetworkOptions {
  /** Schedules deliveries. With a manual clock, the test controls them. @default systemClock */
  readonly clock?: Clock | undefined;
  /** One-way latency of every message. @default 0 */
  readonly latencyMs?: number;
  /** Maximum message size. @default 1 MiB */
  readonly maxMessageBytes?: number;
  /**
   * In-flight limit per link and direction; beyond it `send` returns `saturated`. Must be at least
   * `maxMessageBytes`.
   *
   * @default 4 MiB
   */
  readonly maxQueuedBytes?: number;
  /** Receives errors thrown by handlers. @default an unhandled rejection */
  readonly onHandlerError?: HandlerErrorListener;
}

const FIELDS: Fields<MemoryNetworkOptions> = {
  clock: CLOCK,
  latencyMs: number(0),
  maxMessageBytes: positive,
  maxQueuedBytes: positive,
  onHandlerError: callable,
};

/**
 * A full mesh of in-process nodes.
 *
 * @example
 * ```ts
 * const network = new MemoryNetwork();
 * const [alice, bob] = [network.join('alice'), network.join('bob')];
 * bob.channel('chat', String).onMessage((from, text) => console.log(from, text));
 * alice.channel('chat', String).send('bob', 'hello'); // 'queued'
 * ```
 */
export class MemoryNetwork {
  readonly #nodes = new Map<NodeId, MemoryTransport>();
  readonly #cuts = new Set<string>();
  readonly #options: ResolvedOptions;
  readonly #inbox: Inbox;
  #incarnation = 0;

  constructor(options: MemoryNetworkOptions = {}) {
    checkOptions('MemoryNetwork', options, FIELDS);
    const { clock = systemClock, latencyMs = 0, onHandlerError } = options;
    const { maxMessageBytes = 2 ** 20, maxQueuedBytes = 4 * 2 ** 20 } = options;
    if (maxQueuedBytes < maxMessageBytes) {
      throw new RangeError('MemoryNetwork: maxQueuedBytes must be at least maxMessageBytes');
    }

    this.#options = { clock, latencyMs, maxMessageBytes, maxQueuedBytes, onHandlerError };
    this.#inbox = new Inbox(clock, latencyMs);
  }

  /**
   * Adds a node and connects it with every other.
   * @throws {TransportError} `TRANSPORT_NODE_ID_IN_USE`
   */
  join(id: NodeId): Transport {
    checkNodeId(id);
    if (this.#nodes.has(id)) {
      throw new TransportError(
        'TRANSPORT_NODE_ID_IN_USE',
        `node '${id}' is on this network already`,
      );
    }

    const node = new MemoryTransport(id, this.#options, this.#inbox, () => this.#leave(node));
    this.#nodes.set(id, node);
    for (const other of this.#nodes.values()) if (other !== node) this.#link(node, other);
    return node;
  }

  /** Partitions two nodes and discards the messages in flight between them. */
  cut(a: NodeId, b: NodeId): void {
    for (const id of [a, b]) checkNodeId(id);
    this.#cuts.add(linkName(a, b));
    this.#unlink(a, b);
  }

  /** Undoes {@link cut}: the nodes get a new connection. */
  heal(a: NodeId, b: NodeId): void {
    for (const id of [a, b]) checkNodeId(id);
    if (!this.#cuts.delete(linkName(a, b))) return;
    const first = this.#nodes.get(a);
    const second = this.#nodes.get(b);
    if (first && second) this.#link(first, second);
  }

  #link(a: MemoryTransport, b: MemoryTransport): void {
    if (this.#cuts.has(linkName(a.self, b.self))) return;
    this.#incarnation += 1;
    a.connect(b, this.#incarnation);
    b.connect(a, this.#incarnation);
  }

  #unlink(a: NodeId, b: NodeId): void {
    this.#nodes.get(a)?.disconnect(b);
    this.#nodes.get(b)?.disconnect(a);
  }

  #leave(node: MemoryTransport): void {
    for (const peer of node.peers()) this.#unlink(node.self, peer);
    this.#nodes.delete(node.self);
    if (this.#nodes.size === 0) this.#inbox.cancel();
  }
}

interface ResolvedOptions {
  readonly clock: Clock;
  readonly latencyMs: number;
  readonly maxMessageBytes: number;
  readonly maxQueuedBytes: number;
  readonly onHandlerError: HandlerErrorListener | undefined;
}

/** A message in flight. */
interface Envelope {
  readonly link: Link;
  readonly channel: string;
  readonly message: unknown;
  readonly bytes: number;
}

/** The messages delivered by one timer. */
interface Burst {
  readonly envelopes: Envelope[];
  readonly timer: SharedTimer;
  readonly sequence: number;
  next: Burst | undefined;
}

/**
 * The in-flight messages of a whole network. Messages that are sent in the same tick form a
 * *burst*, which one timer delivers. A broadcast therefore arrives in one tick, and so do its
 * responses. A host may drop a timer, so each timer first delivers any older burst that is still
 * waiting.
 */
class Inbox {
  readonly #clock: Clock;
  readonly #latencyMs: number;
  /** A burst's timer inherits the async context of its first sender, and delivers the messages of all. */
  readonly #onTimer = bindDetached((burst: Burst) => this.#deliverUpTo(burst));
  /** The ends of the list of undelivered bursts. */
  #oldest: Burst | undefined;
  #newest: Burst | undefined;
  #sequence = 0;
  #gathering: Burst | undefined;

  constructor(clock: Clock, latencyMs: number) {
    this.#clock = clock;
    this.#latencyMs = latencyMs;
  }

  put(envelope: Envelope): void {
    this.#gathering?.timer.check();
    this.#gathering ??= this.#startBurst();
    this.#gathering.envelopes.push(envelope);
  }

  cancel(): void {
    for (; this.#oldest !== undefined; this.#oldest = this.#oldest.next) {
      this.#oldest.timer.cancel();
    }
    this.#newest = undefined;
    this.#gathering = undefined;
  }

  /** Starts a burst that collects all messages sent before the clock advances. */
  #startBurst(): Burst {
    const timer = new SharedTimer(this.#clock, this.#latencyMs, () => this.#onTimer(burst));
    const burst: Burst = { envelopes: [], timer, sequence: this.#sequence++, next: undefined };
    if (this.#newest === undefined) this.#oldest = burst;
    else this.#newest.next = burst;
    this.#newest = burst;

    // A message of a later tick needs a burst of its own, or it would arrive early.
    if (this.#latencyMs > 0) {
      this.#clock.setTimer(0, () => {
        if (this.#gathering === burst) this.#gathering = undefined;
      });
    }
    return burst;
  }

  #deliverUpTo(last: Burst): void {
    // A handler may deliver or discard `last`, by advancing a manual clock or closing the last node.
    while (this.#oldest !== undefined && this.#oldest.sequence <= last.sequence) {
      const burst = this.#oldest;
      this.#oldest = burst.next;
      if (burst === this.#newest) this.#newest = undefined;
      if (burst !== last) burst.timer.cancel();
      if (this.#gathering === burst) this.#gathering = undefined;

      for (const { link, channel, message, bytes } of burst.envelopes) {
        link.deliver(channel, message, bytes);
      }
    }
  }
}

/** One direction of a connection. */
class Link {
  readonly incarnation: number;
  readonly #from: MemoryTransport;
  readonly #to: MemoryTransport;
  readonly #inbox: Inbox;
  readonly #maxQueuedBytes: number;
  #queuedBytes = 0;
  #saturated = false;
  #cut = false;

  constructor(
    from: MemoryTransport,
    to: MemoryTransport,
    incarnation: number,
    inbox: Inbox,
    maxQueuedBytes: number,
  ) {
    this.#from = from;
    this.#to = to;
    this.incarnation = incarnation;
    this.#inbox = inbox;
    this.#maxQueuedBytes = maxQueuedBytes;
  }

  submit(channel: string, message: unknown, bytes: number): SendResult {
    if (this.#queuedBytes + bytes > this.#maxQueuedBytes) {
      this.#saturated = true;
      return 'saturated';
    }
    this.#queuedBytes += bytes;
    this.#inbox.put({ link: this, channel, message: copyPlain(message), bytes });
    return 'queued';
  }

  /** Discards the messages in flight. */
  cut(): void {
    this.#cut = true;
  }

  deliver(channel: string, message: unknown, bytes: number): void {
    // The handler of an earlier message may have cut this link.
    if (this.#cut) return;
    this.#queuedBytes -= bytes;
    this.#to.deliver(this.#from.self, channel, message);
    if (this.#saturated && this.#queuedBytes * 2 <= this.#maxQueuedBytes) {
      this.#saturated = false;
      this.#from.drain(this.#to.self);
    }
  }
}

class MemoryTransport implements Transport, AsyncDisposable {
  readonly self: NodeId;
  readonly maxMessageBytes: number;
  readonly #options: ResolvedOptions;
  readonly #table: ChannelTable;
  readonly #links = new Map<NodeId, Link>();
  readonly #inbox: Inbox;
  readonly #loopbackInbox: Inbox;
  readonly #loopback: Link;
  readonly #leave: () => void;

  constructor(self: NodeId, options: ResolvedOptions, inbox: Inbox, leave: () => void) {
    this.self = self;
    this.maxMessageBytes = options.maxMessageBytes;
    this.#options = options;
    this.#leave = leave;

    const { clock, maxQueuedBytes } = options;
    this.#inbox = inbox;
    this.#loopbackInbox = new Inbox(clock, 0);
    this.#loopback = new Link(this, this, 0, this.#loopbackInbox, maxQueuedBytes);

    this.#table = new ChannelTable({
      maxMessageBytes: options.maxMessageBytes,
      onHandlerError: options.onHandlerError,
      submit: (to, channel, message, bytes) => {
        const link = to === self ? this.#loopback : this.#links.get(to);
        return link === undefined ? 'unreachable' : link.submit(channel, message, bytes);
      },
    });
  }

  channel<M>(name: string, decode: (plain: unknown) => M): Channel<M> {
    return this.#table.open(name, decode);
  }

  peers(): Iterable<NodeId> {
    return [...this.#links.keys()];
  }

  onPeer(listener: (event: PeerEvent) => void): Unsubscribe {
    return this.#table.onPeer(listener);
  }

  status(): TransportStatus {
    return { self: this.self, peers: [...this.#links.keys()], ...this.#table.counts() };
  }

  async close(): Promise<void> {
    if (this.#table.closed) return;
    this.#leave();
    this.#loopbackInbox.cancel();
    this.#table.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  connect(peer: MemoryTransport, incarnation: number): void {
    const { maxQueuedBytes } = this.#options;
    this.#links.set(peer.self, new Link(this, peer, incarnation, peer.#inbox, maxQueuedBytes));
    this.#table.peerChanged({ kind: 'up', peer: peer.self, incarnation });
  }

  disconnect(peer: NodeId): void {
    const link = this.#links.get(peer);
    if (link === undefined) return;
    link.cut();
    this.#links.delete(peer);
    this.#table.peerChanged({ kind: 'down', peer, incarnation: link.incarnation });
  }

  deliver(from: NodeId, channel: string, message: unknown): void {
    this.#table.deliver(from, channel, message);
  }

  drain(peer: NodeId): void {
    this.#table.drain(peer);
  }
}

function linkName(a: NodeId, b: NodeId): string {
  return JSON.stringify(a < b ? [a, b] : [b, a]);
}
