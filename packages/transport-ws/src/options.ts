/** The options of a WebSocket transport: their defaults, and the checks on them. */

import { type Clock, systemClock } from '@ds/clock';
import {
  callable,
  checkOptions,
  type Fields,
  object,
  required,
  signal,
  text,
  type Validator,
  validator,
} from '@ds/internal';
import { Backoff, type BackoffOptions } from '@ds/resilience';
import { checkNodeId, type HandlerErrorListener, type NodeId } from '@ds/transport';
import type { ProblemListener } from './connection-errors.ts';
import { addresses, COMMON_FIELDS, checkFrameLimits, checkPeer, limit, pem } from './limits.ts';
import { type ListenOn, type ResolvedListenOn, resolveListenOn } from './listen-options.ts';
import type { DialTls } from './tls-options.ts';

export interface WebSocketTransportOptions {
  /** This node's name, under which the others dial it. */
  readonly self: NodeId;
  /**
   * Where to listen: `{ host, port, tls }`, or `{ server, path }` to share an HTTP server, which
   * may speak TLS. A node without it only dials.
   */
  readonly listen?: ListenOn;
  /**
   * The nodes to keep a connection with, by name and `ws://` address. An entry for `self` is
   * ignored, so that all nodes may be given the same. `setPeer` and `removePeer` change them later.
   * @default none
   */
  readonly peers?: Readonly<Record<NodeId, string>>;
  /** The secret that all nodes of the cluster share: 16 random bytes or more. */
  readonly key: Uint8Array;
  /**
   * Which nodes that hold the key may connect. Whether they are in `peers` does not matter: a node
   * that joins is known to nobody yet. @default all
   */
  readonly accept?: (id: NodeId) => boolean;
  /**
   * The certificates to trust when dialling `wss://`, in PEM, such as one you made yourself.
   * @default those that Node trusts
   */
  readonly ca?: string | Uint8Array;
  /**
   * Called at every dial to `wss://`, instead of `ca`: what this node trusts, and the certificate
   * that it shows. So certificates can be replaced while it runs. @default `ca` alone
   */
  readonly tls?: () => DialTls;
  /** @default systemClock */
  readonly clock?: Clock;
  /** A number in [0, 1), for the jitter of reconnecting. @default Math.random */
  readonly random?: () => number;
  /** A connection on which nothing was sent for so long gets an empty frame. @default 500 */
  readonly heartbeatMs?: number;
  /** A connection on which nothing was heard for so long is down. @default 3_000 */
  readonly deadAfterMs?: number;
  /** From the first byte to the end of the handshake, on either side. @default 5_000 */
  readonly handshakeTimeoutMs?: number;
  /** The largest message, as `measurePlain` counts. @default 1 MiB */
  readonly maxMessageBytes?: number;
  /** The largest frame taken from a peer. @default maxMessageBytes + 66, and at least 128 KiB */
  readonly maxFrameBytes?: number;
  /** What may wait for one peer before `send` says `saturated`. @default 8 MiB or more */
  readonly maxQueuedBytes?: number;
  /** Authenticated connections that others opened. @default 256 */
  readonly maxConnections?: number;
  /** Connections that others opened and that have not authenticated. @default 64 */
  readonly maxHandshakes?: number;
  /** How long to wait before dialling again. @default 50 ms growing to 2_000 ms, full jitter */
  readonly backoff?: Omit<BackoffOptions, 'random'>;
  /** Called with what handlers throw. @default an unhandled rejection */
  readonly onHandlerError?: HandlerErrorListener;
  /**
   * Called with the reason why a peer is not connected or its messages cannot be decoded; again for
   * the same reason only after the peer was connected.
   * @default a line on the console
   */
  readonly onProblem?: ProblemListener;
  /** Gives up opening: rejects with the signal's reason. */
  readonly signal?: AbortSignal;
}

const key: Validator<Uint8Array> = validator(
  'a Uint8Array of 16 bytes or more, the same on every node',
  (value) => value instanceof Uint8Array && value.length >= 16,
  'object',
);

const FIELDS: Fields<WebSocketTransportOptions> = {
  ...COMMON_FIELDS,
  self: required(text),
  listen: object('{ host, port } or { server, path }'),
  peers: addresses,
  key: required(key),
  accept: callable,
  ca: pem,
  tls: callable,
  random: callable,
  maxConnections: limit,
  maxHandshakes: limit,
  backoff: object('options for the waits between dials'),
  signal,
};

/** The options with all defaults filled in. */
export interface ResolvedOptions {
  readonly self: NodeId;
  readonly listen: ResolvedListenOn | undefined;
  readonly peers: ReadonlyMap<NodeId, string>;
  readonly key: Uint8Array;
  readonly accept: (id: NodeId) => boolean;
  readonly tls: () => DialTls;
  readonly clock: Clock;
  readonly heartbeatMs: number;
  readonly deadAfterMs: number;
  readonly handshakeTimeoutMs: number;
  readonly maxMessageBytes: number;
  readonly maxFrameBytes: number;
  readonly maxQueuedBytes: number;
  readonly maxConnections: number;
  readonly maxHandshakes: number;
  readonly newBackoff: () => Backoff;
  readonly onHandlerError: HandlerErrorListener | undefined;
  readonly onProblem: ProblemListener | undefined;
}

/** @throws {TypeError | RangeError} that names the wrong option. */
export function resolveOptions(options: WebSocketTransportOptions): ResolvedOptions {
  return resolve(checkOptions('openWebSocketTransport', options, FIELDS));
}

function resolve({
  self,
  listen,
  peers = {},
  key,
  accept = () => true,
  ca,
  tls,
  clock = systemClock,
  random = Math.random,
  heartbeatMs = 500,
  deadAfterMs = 3_000,
  handshakeTimeoutMs = 5_000,
  maxMessageBytes = 2 ** 20,
  maxFrameBytes,
  maxQueuedBytes = Math.max(8 * 2 ** 20, maxMessageBytes),
  maxConnections = 256,
  maxHandshakes = 64,
  backoff = { initialMs: 50, maxMs: 2_000 },
  onHandlerError,
  onProblem,
}: WebSocketTransportOptions): ResolvedOptions {
  checkNodeId(self);
  if (ca && tls) throw new TypeError('openWebSocketTransport: ca is part of what tls returns');
  const counts = { handshakeTimeoutMs, maxConnections, maxHandshakes };
  const frames = { heartbeatMs, deadAfterMs, maxMessageBytes, maxFrameBytes, maxQueuedBytes };
  const limits = checkFrameLimits(frames);
  const others = new Map(Object.entries(peers).filter(([id]) => id !== self));
  for (const [id, url] of others) checkPeer(id, url);
  const newBackoff = (): Backoff => new Backoff({ ...backoff, random });
  newBackoff();
  return {
    self,
    listen: listen && resolveListenOn(listen),
    peers: others,
    key: Uint8Array.from(key),
    accept,
    tls: tls ?? (() => (ca === undefined ? {} : { ca })),
    clock,
    ...limits,
    ...counts,
    newBackoff,
    onHandlerError,
    onProblem,
  };
}
