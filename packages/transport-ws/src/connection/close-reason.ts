/**
 * Reasons for rejecting or closing a connection, with their WebSocket close codes. The list is
 * closed so that each reason can be counted, alerted on and tested.
 */
import { ProtocolError as AnyProtocolError } from '@ds/internal/frames';

/** The keys of `status().refused`. */
export type RefusalReason = keyof typeof CLOSE_CODES;

export const CLOSE_CODES = {
  /** Invalid handshake frame: wrong magic, malformed, too large, or out of order. */
  'bad-hello': 4000,
  /** The peer uses another protocol version. */
  'wrong-version': 4001,
  /** The dialer expected another node id: an address in its `peers` is wrong. */
  'wrong-node': 4002,
  /** The peer has this node's id. */
  self: 4003,
  /** The peer does not hold the cluster key. */
  'wrong-key': 4004,
  /** The peer holds the key, but `accept` returned false. */
  'not-accepted': 4005,
  /** Another live process is connected with the same id. */
  'duplicate-id': 4006,
  /** Both nodes dialled simultaneously, and the other connection is kept. */
  superseded: 4007,
  /** `maxConnections` is reached. */
  'too-many-connections': 4008,
  /** `maxHandshakes` is reached. */
  'too-many-handshakes': 4009,
  /** The handshake outlasted `handshakeTimeoutMs`. */
  'handshake-timeout': 4010,
  /** A plain HTTP request, or a WebSocket protocol violation. */
  'not-a-websocket': 4011,
  /** The frame is out of sequence, is not MessagePack, or uses a type that is not plain data. */
  'bad-frame': 4012,
  /** The message is nested more than 64 levels deep. */
  'too-deep': 4013,
  /** A frame or message exceeds its size limit. */
  'too-large': 4014,
  /** `authenticate` rejected the client's token. */
  'wrong-token': 4015,
  /** The client's name does not match its identity. */
  'wrong-name': 4016,
  /** `maxClients` or `maxPerIdentity` is reached. */
  'too-many-clients': 4017,
  /** Slow consumer: the peer read nothing for `deadAfterMs`. */
  'too-slow': 4018,
} as const;

/** Thrown by the parsers for invalid input from a peer. `Session` catches it and disconnects. */
export type ProtocolError = AnyProtocolError<RefusalReason>;
export const ProtocolError: new (reason: RefusalReason, message: string) => ProtocolError =
  AnyProtocolError;

/** One counter per reason, each initialized to 0. */
export class RefusalCounts {
  readonly #counts: Record<RefusalReason, number>;

  constructor() {
    this.#counts = Object.fromEntries(
      Object.keys(CLOSE_CODES).map((reason) => [reason, 0]),
    ) as Record<RefusalReason, number>;
  }

  add(reason: RefusalReason): void {
    this.#counts[reason] += 1;
  }

  snapshot(): Readonly<Record<RefusalReason, number>> {
    return { ...this.#counts };
  }
}
