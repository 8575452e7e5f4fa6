/**
 * The transport between the threads, processes or tabs of one machine, over a {@link Medium}.
 *
 * Every node on a medium is trusted, so there is no handshake, key or heartbeat. The host reports
 * the death of a peer. A peer that merely hangs stays connected, and its link saturates.
 *
 * Cost: one encoding per message, and one call to the host per peer and tick.
 */
import { type Clock, systemClock } from '@ds/clock';
import {
  bindDetached,
  CLOCK,
  callable,
  type Fields,
  name,
  positive,
  required,
  runDetached,
  SharedTimer,
} from '@ds/internal';
import { Loopback } from '@ds/internal/frames';
import { ChannelTable, checkNodeId, type HandlerErrorListener } from '../channel-table.ts';
import type {
  Channel,
  NodeId,
  PeerEvent,
  SendResult,
  Transport,
  TransportStatus,
  Unsubscribe,
} from '../transport.ts';
import { Link } from './link.ts';
import type { Address, Attachment, Medium, Packet } from './medium.ts';

/** The options that the transports for threads, processes and tabs share. */
export interface LocalTransportOptions {
  /** This node's id. A node that restarts should keep it. */
  readonly self: NodeId;
  /** Only nodes with the same network name see each other. @default 'default' */
  readonly network?: string | undefined;
  /** How long to wait for the relay, or in a browser for the id to become free. @default 10000 */
  readonly joinTimeoutMs?: number | undefined;
  /** Maximum size of a message that this node sends. @default 1 MiB */
  readonly maxMessageBytes?: number | undefined;
  /**
   * Limit on the bytes that one peer has not yet handled; beyond it `send` returns `saturated`.
   * Must be at least `maxMessageBytes`.
   *
   * @default 4 MiB
   */
  readonly maxQueuedBytes?: number | undefined;
  /** Ends each batch of messages, and times the join. @default systemClock */
  readonly clock?: Clock | undefined;
  /** Receives errors thrown by handlers. @default an unhandled rejection */
  readonly onHandlerError?: HandlerErrorListener | undefined;
}

export const LOCAL_FIELDS: Fields<LocalTransportOptions> = {
  self: required(name),
  network: name,
  joinTimeoutMs: positive,
  maxMessageBytes: positive,
  maxQueuedBytes: positive,
  clock: CLOCK,
  onHandlerError: callable,
};

/** The caller must have checked `options` against {@link LOCAL_FIELDS}. */
export async function openLocalTransport(
  options: LocalTransportOptions,
  medium: Medium,
): Promise<Transport & AsyncDisposable> {
  const transport = new LocalTransport(options);
  await runDetached(() => transport.join(medium, options));
  return transport;
}

class LocalTransport implements Transport, AsyncDisposable {
  readonly self: NodeId;
  readonly maxMessageBytes: number;
  readonly #maxQueuedBytes: number;
  readonly #clock: Clock;
  readonly #table: ChannelTable;
  readonly #loopback: Loopback;
  readonly #byAddress = new Map<Address, Link>();
  readonly #byId = new Map<NodeId, Link>();
  #attachment: Attachment | undefined;
  /** Packets that arrived before the caller could open its channels (rule 8). */
  #early: [from: Address, packet: Packet][] | undefined = [];
  #flushTimer: SharedTimer | undefined;
  #incarnation = 0;
  #closing: Promise<void> | undefined;

  constructor(options: LocalTransportOptions) {
    const { self, clock = systemClock, onHandlerError } = options;
    const { maxMessageBytes = 2 ** 20, maxQueuedBytes = 4 * 2 ** 20 } = options;
    checkNodeId(self);
    if (maxQueuedBytes < maxMessageBytes) {
      throw new RangeError(
        `maxQueuedBytes must be at least maxMessageBytes (${maxMessageBytes}), got ${maxQueuedBytes}`,
      );
    }
    this.self = self;
    this.maxMessageBytes = maxMessageBytes;
    this.#maxQueuedBytes = maxQueuedBytes;
    this.#clock = clock;
    this.#table = new ChannelTable({
      maxMessageBytes,
      onHandlerError,
      submit: (to, channel, message, bytes) => this.#submit(to, channel, message, bytes),
    });
    this.#loopback = new Loopback({
      clock,
      maxQueuedBytes,
      deliver: (channel, plain) => runDetached(() => this.#table.deliver(self, channel, plain)),
      drained: () => this.#table.drain(self),
    });
  }

  async join(medium: Medium, options: LocalTransportOptions): Promise<void> {
    const { network = 'default', joinTimeoutMs = 10_000 } = options;
    const timeout = new AbortController();
    const timer = this.#clock.setTimer(joinTimeoutMs, () => timeout.abort());
    try {
      this.#attachment = await medium({
        self: this.self,
        network,
        timeout: timeout.signal,
        joined: (address, id) => this.#connect(address, id),
        left: (address) => this.#disconnect(address),
        // A port's events have the context in which the application has created it.
        received: bindDetached((from, packet) => this.#receive(from, packet)),
      });
    } finally {
      timer.cancel();
    }
    this.#clock.setTimer(0, () => {
      const early = this.#early!;
      this.#early = undefined;
      for (const [from, packet] of early) this.#receive(from, packet);
    });
  }

  channel<M>(name: string, decode: (plain: unknown) => M): Channel<M> {
    return this.#table.open(name, decode);
  }

  peers(): NodeId[] {
    return [...this.#byId.keys()];
  }

  onPeer(listener: (event: PeerEvent) => void): Unsubscribe {
    return this.#table.onPeer(listener);
  }

  flush(): void {
    this.#flushTimer?.cancel();
    this.#flushTimer = undefined;
    for (const link of this.#byId.values()) link.flush();
    this.#attachment?.flush?.();
  }

  status(): TransportStatus {
    return { self: this.self, peers: this.peers(), ...this.#table.counts() };
  }

  close(): Promise<void> {
    this.#closing ??= this.#leave();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #leave(): Promise<void> {
    this.flush();
    // As on the other transports. Protocols stop sending when they see their peers go down.
    for (const address of this.#byAddress.keys()) this.#disconnect(address);
    this.#table.close();
    this.#loopback.close();
    await this.#attachment!.leave();
  }

  #submit(to: NodeId, channel: string, message: unknown, bytes: number): SendResult {
    if (to === this.self) return this.#loopback.submit(channel, message, bytes);
    const link = this.#byId.get(to);
    if (link === undefined) return 'unreachable';
    this.#flushTimer =
      this.#flushTimer?.check() ?? new SharedTimer(this.#clock, 0, () => this.flush());
    return link.submit(channel, message, bytes);
  }

  #receive(from: Address, packet: Packet): void {
    if (this.#early !== undefined) this.#early.push([from, packet]);
    else this.#byAddress.get(from)?.receive(packet);
  }

  #connect(address: Address, peer: NodeId): void {
    if (this.#table.closed) return;
    this.#incarnation += 1;
    const link = new Link({
      peer,
      incarnation: this.#incarnation,
      maxQueuedBytes: this.#maxQueuedBytes,
      post: (packet) => this.#attachment!.post(address, packet),
      deliver: (channel, plain) => {
        this.#table.deliver(peer, channel, plain);
        return !this.#table.closed;
      },
      drained: () => this.#table.drain(peer),
    });
    this.#byAddress.set(address, link);
    this.#byId.set(peer, link);
    this.#table.peerChanged({ kind: 'up', peer, incarnation: link.incarnation });
  }

  #disconnect(address: Address): void {
    const link = this.#byAddress.get(address);
    if (link === undefined) return;
    this.#byAddress.delete(address);
    this.#byId.delete(link.peer);
    this.#table.peerChanged({ kind: 'down', peer: link.peer, incarnation: link.incarnation });
  }
}
