/**
 * The transport port: a node's interface for exchanging messages with other nodes.
 *
 * A transport carries plain data (see `copyPlain`) over named channels, which isolate protocols
 * from each other. Delivery is best effort: any message may be lost, and protocols must detect
 * that. These transports deliver at most once and in order (rule 5), but protocols should rely on
 * neither. A proxy or retry can duplicate or reorder messages, and the simulator does so on demand.
 * Saltzer, Reed and Clark explain why a port should promise so little: "End-to-End Arguments in
 * System Design" (1984).
 *
 * Rules for every transport, checked by `@ds/transport/conformance`:
 * 1. `send` never throws for a network failure. It throws after `close`, and for a message that is
 *    not plain data or exceeds `maxMessageBytes`.
 * 2. `'queued'`: accepted, but may still be lost. `'saturated'`: rejected by backpressure;
 *    `onDrain` fires when sending can resume, including after a reconnect. `'unreachable'`:
 *    rejected because the peer is unknown or disconnected; `onPeer` fires when it connects.
 * 3. A message is copied or encoded before `send` returns, so nodes never share an object.
 * 4. Delivery is never re-entrant, even to the sender itself.
 * 5. Delivery is at most once, and in order within one incarnation of a connection.
 * 6. A channel delivers only results of its `decode`. If `decode` throws, the message is dropped
 *    and counted in `status().dropped.rejected`.
 * 7. A message for a channel that is not open is counted in `status().dropped.noChannel`.
 * 8. `peers` and `onPeer` report connections, and incarnations increase with every `up`. A node
 *    must open its channels in the tick in which it gets its transport, or it may miss messages.
 * 9. `close` is idempotent, notifies the peers and ends delivery. Queued messages may be lost.
 * 10. A handler that throws does not stop other handlers or later messages.
 * 11. An invalid argument, such as a missing `decode`, a non-function handler or a malformed name,
 *     throws a `TypeError` or `RangeError` synchronously.
 * 12. After `setPeer`, the transport connects to that peer; repeating the call changes nothing.
 *     `removePeer` closes the connection, and `setPeer` restores it. Both ignore `self`, and
 *     `removePeer` ignores an unknown peer. A transport without addresses omits both.
 * 13. A message reaches only the node that it was sent to, whose handlers get the sender's id.
 */
import { copyWireData, measureWireData, WireDataError } from '@ds/internal';
import { TransportError } from './errors.ts';

/** A node's id: a well-formed string of 1 to 128 bytes in UTF-8. */
export type NodeId = string;

/**
 * The result of {@link Channel.send}:
 *
 * - `queued`: accepted, but it may still be lost.
 * - `saturated`: rejected by backpressure; wait for `onDrain`.
 * - `unreachable`: rejected for lack of a connection; wait for `onPeer`.
 */
export type SendResult = 'queued' | 'saturated' | 'unreachable';

/** Ends a subscription. Idempotent. */
export type Unsubscribe = () => void;

/** A connection came up or went down. */
export interface PeerEvent {
  /** Whether the connection was established or lost. */
  readonly kind: 'up' | 'down';
  /** The node at the other end. */
  readonly peer: NodeId;
  /** Identifies the connection. It increases with every `up` event of this transport. */
  readonly incarnation: number;
}

/** Counts of received messages that were dropped, by cause. */
export interface DroppedCounts {
  /** The channel's `decode` threw. */
  readonly rejected: number;
  /** The channel was not open or had no handler. */
  readonly noChannel: number;
}

/** A snapshot for monitoring and tests. Counts are messages since the transport was created. */
export interface TransportStatus {
  /** This node's id. */
  readonly self: NodeId;
  /** The nodes with a live connection. */
  readonly peers: readonly NodeId[];
  /** Messages that `send` accepted. */
  readonly sent: number;
  /** Received messages that were passed to handlers. */
  readonly delivered: number;
  /** Received messages that reached no handler. */
  readonly dropped: DroppedCounts;
  /** The last message that a `decode` rejected, which indicates a bad peer or a decoder bug. */
  readonly lastRejection?: Rejection | undefined;
}

/** A received message that a channel's `decode` rejected. */
export interface Rejection {
  /** The sender. */
  readonly from: NodeId;
  /** The channel's name. */
  readonly channel: string;
  /** The error that `decode` threw. */
  readonly error: unknown;
}

/** A named message stream, used by one protocol. All channels share one send queue for each peer. */
export interface Channel<M> {
  /** The name under which both sides opened the channel. */
  readonly name: string;
  /**
   * Queues `message` for delivery to `to`, which may be this node. Network failures are reported in
   * the result and never thrown.
   *
   * @throws {TransportError} `TRANSPORT_INVALID_MESSAGE`, `TRANSPORT_MESSAGE_TOO_LARGE` or
   *   `TRANSPORT_CLOSED`.
   */
  send(to: NodeId, message: M): SendResult;
  /** Calls `listener` when a saturated peer can accept messages again. */
  onDrain(listener: (peer: NodeId) => void): Unsubscribe;
  /**
   * Calls `handle` for each message. Handlers run in subscription order. One that throws affects no
   * other handler or message.
   */
  onMessage(handle: (from: NodeId, message: M) => void): Unsubscribe;
  /** Ends delivery on this channel and frees its name. Idempotent. */
  close(): void;
  /** Whether the channel or its transport is closed. Periodic tasks can use this to stop. */
  isClosed(): boolean;
}

/**
 * A node's endpoint on the network. Delivery is at most once, and in order within one connection.
 * The [source](./transport.ts) lists the rules that every implementation obeys.
 */
export interface Transport {
  /** This node's id. */
  readonly self: NodeId;
  /** Maximum message size in bytes, as {@link measurePlain} counts them. */
  readonly maxMessageBytes: number;
  /**
   * Opens the channel `name` (1 to 64 bytes). `decode` receives untrusted input, and must validate
   * every field and return a message, or throw. Open channels in the tick in which you get the
   * transport, or early messages are dropped.
   *
   * @throws {TransportError} `TRANSPORT_CHANNEL_IN_USE` if the channel is already open.
   */
  channel<M>(name: string, decode: (plain: unknown) => M): Channel<M>;
  /** The nodes with a live connection; never `self`. */
  peers(): Iterable<NodeId>;
  /** Calls `listener` whenever a connection comes up or goes down. Past events are not replayed. */
  onPeer(listener: (event: PeerEvent) => void): Unsubscribe;
  /**
   * Returns why `peer` is disconnected, if known, such as a rejected handshake or wrong address. It
   * becomes the `cause` of request errors. Optional; the in-memory network omits it.
   */
  problemWith?(peer: NodeId): Error | undefined;
  /**
   * Sends buffered messages immediately. A transport may otherwise batch them until the end of the
   * tick, which only adds latency for a protocol that does its own batching. Optional.
   */
  flush?(): void;
  /**
   * Adds or updates the address of peer `id` and keeps a connection to it; see rule 12. Optional:
   * the in-memory and simulated networks connect every node by its id. Repeating a call changes
   * nothing.
   *
   * @throws {RangeError} for an invalid node id, or an address that this transport cannot dial.
   */
  setPeer?(id: NodeId, address: string): void;
  /** Forgets the address of `id` and closes the connection. That node may still dial this one. */
  removePeer?(id: NodeId): void;
  /** Returns the connected peers and the message counters. */
  status(): TransportStatus;
  /** Closes every connection and channel. Idempotent. */
  close(): Promise<void>;
}

/** The maximum nesting of arrays and objects in a message, enforced by sender and receiver. */
export const MAX_PLAIN_DEPTH = 64;

/**
 * Returns the size of a message in bytes, as MessagePack encodes it. Every transport measures this
 * way, so a message that fits one fits all.
 * @throws {TransportError} `TRANSPORT_INVALID_MESSAGE`, naming the path of the rejected value.
 */
export function measurePlain(message: unknown): number {
  try {
    return measureWireData(message);
  } catch (error) {
    throw toTransportError(error);
  }
}

/**
 * Returns a deep copy that shares nothing with `message`. Object keys keep their order.
 *
 * Plain data is null, booleans, finite numbers (-0 becomes 0), signed 64-bit bigints, well-formed
 * strings, `Uint8Array`, arrays without holes, and plain objects without a `__proto__` key. The
 * sender checks this, so a program that works in memory also works over the network. Nesting is
 * limited to {@link MAX_PLAIN_DEPTH} levels.
 *
 * @throws {TransportError} as {@link measurePlain}.
 */
export function copyPlain<M>(message: M): M {
  try {
    return copyWireData(message) as M;
  } catch (error) {
    throw toTransportError(error);
  }
}

function toTransportError(error: unknown): unknown {
  if (!(error instanceof WireDataError)) return error;
  const { message: what, path } = error;
  const text = `a message must be plain data, but message${path} is ${what}`;
  return Object.assign(new TransportError('TRANSPORT_INVALID_MESSAGE', text), { what, path });
}
