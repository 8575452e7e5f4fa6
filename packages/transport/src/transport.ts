/**
 * The message port: one node's door to the others.
 *
 * A transport carries plain data (see `copyPlain`) between named nodes, over named channels, so that
 * protocols never see each other's messages. It promises little, on purpose: a message may be lost
 * at any time, and a protocol has to notice that itself. The transports here deliver at most once
 * and in order (rule 5), but a protocol should rely on neither: some network, proxy or retry will
 * break it sooner or later, and the simulator does so on demand.
 *
 * Rules every transport keeps, checked by `@ds/transport/conformance`:
 *  1. `send` never throws for the network. It throws for a message that is not plain data or is
 *     larger than `maxMessageBytes`, and after `close`.
 *  2. `'queued'`: accepted, and still may be lost. `'saturated'`: not accepted; `onDrain` tells
 *     when there is room, also when that comes with a new connection. `'unreachable'`: not
 *     accepted, the peer is unknown or its connection is down; `onPeer` tells when it is there.
 *  3. What is sent is copied or encoded when `send` returns: no two nodes share an object.
 *  4. Delivery is never re-entrant, also not to oneself.
 *  5. At most once, and in order within one incarnation of a connection.
 *  6. A channel delivers only what its `decode` returns. A message that `decode` rejects by
 *     throwing is counted in `status().dropped.rejected` and harms nothing else.
 *  7. A message for a channel that is not open is counted in `status().dropped.noChannel`.
 *  8. `peers` and `onPeer` tell of connections; each `up` has a larger incarnation than the last.
 *     A node opens its channels in the turn that gets it its transport, or its peers may be
 *     quicker.
 *  9. `close` is idempotent, tells the peers, and ends all delivery; what was queued may be lost.
 * 10. A handler that throws does not stop other handlers or later messages.
 * 11. An argument that is not understood throws a `TypeError` or `RangeError` at once: a channel
 *     without `decode`, a handler that is no function, a name that is none.
 */
import { copyWireData, measureWireData, WireDataError } from '@ds/internal';
import { TransportError } from './errors.ts';

/** A node's name: a well-formed string of 1 to 128 bytes in UTF-8. */
export type NodeId = string;

/** What became of a message handed to {@link Channel.send}; see rule 2. */
export type SendResult = 'queued' | 'saturated' | 'unreachable';

/** Ends a subscription; harmless when called again. */
export type Unsubscribe = () => void;

/** A connection came up or went down. */
export interface PeerEvent {
  readonly kind: 'up' | 'down';
  readonly peer: NodeId;
  /**
   * Distinguishes this connection from all earlier ones of this transport: grows with each `up`.
   */
  readonly incarnation: number;
}

/** Why messages that reached this node were not delivered, with counts since it started. */
export interface DroppedCounts {
  /** The channel's `decode` threw. */
  readonly rejected: number;
  /** Nobody had opened the channel, or nobody listened on it. */
  readonly noChannel: number;
}

/** A plain snapshot for people and tests. Counts are in messages since the transport was made. */
export interface TransportStatus {
  readonly self: NodeId;
  readonly peers: readonly NodeId[];
  readonly sent: number;
  readonly delivered: number;
  readonly dropped: DroppedCounts;
  /** The latest message that a `decode` rejected: a hostile peer, or a bug in that `decode`. */
  readonly lastRejection?: Rejection | undefined;
}

export interface Rejection {
  readonly from: NodeId;
  readonly channel: string;
  /** What `decode` threw. */
  readonly error: unknown;
}

/** One protocol's part of a transport. */
export interface Channel<M> {
  readonly name: string;
  /**
   * Hands `message` over for delivery to `to`, which may be this node itself; see rules 1 to 3.
   * @throws {TransportError} `TRANSPORT_INVALID_MESSAGE`, `TRANSPORT_MESSAGE_TOO_LARGE` or
   * `TRANSPORT_CLOSED`.
   */
  send(to: NodeId, message: M): SendResult;
  /** Calls `listener` when a peer that was saturated has room again. */
  onDrain(listener: (peer: NodeId) => void): Unsubscribe;
  /** Calls `handle` for each message; with several handlers, in the order they subscribed. */
  onMessage(handle: (from: NodeId, message: M) => void): Unsubscribe;
  /** Ends delivery on this channel and frees its name. Idempotent. */
  close(): void;
  /** Whether it is closed, alone or with its transport. What works by a timer can then end. */
  isClosed(): boolean;
}

/** One node's door to the others. */
export interface Transport {
  readonly self: NodeId;
  /** The largest message that `send` takes, in bytes as {@link measurePlain} counts them. */
  readonly maxMessageBytes: number;
  /**
   * Opens the channel `name` (1 to 64 bytes). `decode` gets what arrived, perhaps from a hostile
   * peer: it checks every field and returns a message, or throws.
   * @throws {TransportError} `TRANSPORT_CHANNEL_IN_USE` when the channel is open already.
   */
  channel<M>(name: string, decode: (plain: unknown) => M): Channel<M>;
  /** The nodes with a live connection; never `self`. */
  peers(): Iterable<NodeId>;
  /** Calls `listener` at every change from here on. */
  onPeer(listener: (event: PeerEvent) => void): Unsubscribe;
  /**
   * Why there is no connection with `peer`, where the transport knows: a refusal, a wrong address.
   * Used as the `cause` of errors for callers that wait for the peer. Optional: a network in memory
   * has no reasons to give.
   */
  problemWith?(peer: NodeId): Error | undefined;
  /**
   * Has all that was sent to other nodes leave now. A transport may keep messages for the rest of
   * the turn of the event loop, so that they share a frame. For a protocol that gathers by itself
   * and has nothing to add, that is time lost. Optional: a transport need not keep any.
   */
  flush?(): void;
  status(): TransportStatus;
  /** Closes every connection and channel. */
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
 * sender checks this, so a program that works in memory also works over the network.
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
  const text = `a message is plain data, but message${path} is ${what}`;
  return Object.assign(new TransportError('TRANSPORT_INVALID_MESSAGE', text), { what, path });
}
