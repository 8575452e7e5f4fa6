/** The options of a node's door for clients: their defaults, and the checks on them. */

import { type Clock, systemClock } from '@ds/clock';
import {
  arrayOf,
  callable,
  checkOptions,
  type Fields,
  object,
  required,
  signal,
  text,
} from '@ds/internal';
import { checkNodeId, type HandlerErrorListener, type NodeId } from '@ds/transport';
import type { ProblemListener } from './connection-errors.ts';
import { COMMON_FIELDS, checkFrameLimits, limit } from './limits.ts';
import { type ListenOn, type ResolvedListenOn, resolveListenOn } from './listen-options.ts';
import type { UpgradeRequest } from './upgrade-request.ts';

/** Whom a token belongs to. */
export interface ClientIdentity {
  /**
   * 1 to 100 bytes, no `/`. A client's name is its identity, or its identity, `/` and what the
   * client adds to tell its pages apart: `alice`, `alice/3f9a`.
   */
  readonly id: string;
  /**
   * Ends the connection when it is aborted, as when the token is taken away or a session expires.
   * The client dials again, and is judged again. @default what is up stays up
   */
  readonly until?: AbortSignal | undefined;
}

/** What `authenticate` may look at besides the token. */
export interface ClientHandshakeInfo extends UpgradeRequest {
  /** Aborted when the client has left or has waited too long. */
  readonly signal: AbortSignal;
}

/** A {@link ClientHandshakeInfo} that is itself an `AbortSignal`, which aborts with its `signal`. */
export interface ClientHandshakeSignal extends ClientHandshakeInfo, AbortSignal {}

export interface ClientListenerOptions {
  /** This node's name; the same as in its cluster, where it is in one. */
  readonly self: NodeId;
  /**
   * Where to listen: `{ server, path }` on the HTTP server that also serves the page, or
   * `{ host, port }` on a port of its own.
   */
  readonly listen: ListenOn;
  /**
   * Returns whose client this is, or undefined to refuse it. Compare secrets in constant time. The
   * token is empty when the client has none. A client is refused if this takes longer than
   * `handshakeTimeoutMs`.
   */
  readonly authenticate: (
    token: string,
    opening: ClientHandshakeSignal,
  ) => ClientIdentity | undefined | Promise<ClientIdentity | undefined>;
  /**
   * Sites whose pages may use their visitors' cookies here, as in `https://notes.example`; for a
   * page that another server serves, or behind a proxy that changes `Host`. @default the same host
   */
  readonly origins?: readonly string[];
  /** @default systemClock */
  readonly clock?: Clock;
  /** A connection on which nothing was sent for so long gets an empty frame. @default 5_000 */
  readonly heartbeatMs?: number;
  /** A connection on which nothing was heard for so long is down. @default 15_000 */
  readonly deadAfterMs?: number;
  /** From the first byte to the end of the handshake. @default 5_000 */
  readonly handshakeTimeoutMs?: number;
  /** The largest message, as `measurePlain` counts. @default 1 MiB */
  readonly maxMessageBytes?: number;
  /** The largest frame taken from a client. @default maxMessageBytes + 66, and at least 128 KiB */
  readonly maxFrameBytes?: number;
  /** What may wait for one client before `send` says `saturated`. @default 2 MiB or more */
  readonly maxQueuedBytes?: number;
  /** Authenticated connections. @default 1_000 */
  readonly maxClients?: number;
  /** Authenticated connections with the same identity. @default 16 */
  readonly maxPerIdentity?: number;
  /** Connections that have not authenticated. @default 64 */
  readonly maxHandshakes?: number;
  /** Called with what handlers and `authenticate` throw. @default an unhandled rejection */
  readonly onHandlerError?: HandlerErrorListener;
  /**
   * Called with the reason why a client was refused, once for each reason. @default a line on the
   * console
   */
  readonly onProblem?: ProblemListener;
  /** Gives up opening: rejects with the signal's reason. */
  readonly signal?: AbortSignal;
}

const FIELDS: Fields<ClientListenerOptions> = {
  ...COMMON_FIELDS,
  self: required(text),
  listen: required(object('{ server, path } or { host, port }')),
  authenticate: required(callable),
  origins: arrayOf(text),
  maxClients: limit,
  maxPerIdentity: limit,
  maxHandshakes: limit,
  signal,
};

export interface ResolvedClientListenerOptions
  extends Omit<
    Required<ClientListenerOptions>,
    'listen' | 'onHandlerError' | 'onProblem' | 'signal'
  > {
  readonly listen: ResolvedListenOn;
  readonly onHandlerError: HandlerErrorListener | undefined;
  readonly onProblem: ProblemListener | undefined;
}

/** @throws {TypeError | RangeError} that names the wrong option. */
export function resolveClientListenerOptions(
  options: ClientListenerOptions,
): ResolvedClientListenerOptions {
  return resolve(checkOptions('openClientListener', options, FIELDS));
}

function resolve({
  self,
  listen,
  authenticate,
  origins = [],
  clock = systemClock,
  heartbeatMs = 5_000,
  deadAfterMs = 15_000,
  handshakeTimeoutMs = 5_000,
  maxMessageBytes = 2 ** 20,
  maxFrameBytes,
  maxQueuedBytes = Math.max(2 * 2 ** 20, maxMessageBytes),
  maxClients = 1_000,
  maxPerIdentity = 16,
  maxHandshakes = 64,
  onHandlerError,
  onProblem,
}: ClientListenerOptions): ResolvedClientListenerOptions {
  checkNodeId(self);
  const frames = { heartbeatMs, deadAfterMs, maxMessageBytes, maxFrameBytes, maxQueuedBytes };
  const counts = { handshakeTimeoutMs, maxClients, maxPerIdentity, maxHandshakes };
  return {
    self,
    listen: resolveListenOn(listen),
    authenticate,
    origins,
    clock,
    ...checkFrameLimits(frames),
    ...counts,
    onHandlerError,
    onProblem,
  };
}
