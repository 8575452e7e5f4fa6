/**
 * Builds operator-facing errors for failed connections and deduplicates them.
 *
 * The rejecting side knows the reason, and the rejected side reads it from the close frame. Both
 * report it, because an operator may be looking at either log.
 */
import type { HandlerErrorListener, NodeId, Rejection } from '@ds/transport';
import { WebSocketTransportError } from '../errors.ts';
import type { RefusalReason } from './close-reason.ts';

/** Receives connection errors, once per peer and reason until that peer is connected again. */
export type ProblemListener = (problem: WebSocketTransportError) => void;

/** Both sides use these texts, so none of them states which side rejected the connection. */
const DESCRIPTIONS: Readonly<Record<RefusalReason, string>> = {
  'bad-hello': 'invalid handshake: wrong endpoint type (peer or client), or another protocol',
  'wrong-version': 'protocol versions differ',
  'wrong-node': 'a node with another id listens at that address',
  self: 'both sides have the same id',
  'wrong-key': 'authentication failed: the two hold different keys',
  'not-accepted': 'the accept option rejected the node id',
  'duplicate-id': 'another process is connected with the same id',
  superseded: 'superseded by another connection',
  'too-many-connections': 'connection limit reached; see maxConnections',
  'too-many-handshakes': 'too many concurrent handshakes; see maxHandshakes',
  'handshake-timeout': 'handshake timed out; see handshakeTimeoutMs',
  'not-a-websocket': 'not a WebSocket connection',
  'bad-frame': 'malformed frame, or a lost or reordered one',
  'too-deep': 'message nested too deeply',
  'too-large': 'message too large; maxMessageBytes must be the same on both sides',
  'too-slow': 'slow consumer: sent data is not being read',
  'wrong-token': 'authentication failed: unknown token',
  'wrong-name': "client name does not match the token's identity",
  'too-many-clients': 'client limit reached; see maxClients and maxPerIdentity',
};

/** Failures that usually clear without intervention, for example while nodes start in turn. */
const TRANSIENT: ReadonlySet<RefusalReason | undefined> = new Set([
  undefined,
  'duplicate-id',
] as const);
/**
 * Reasons that the rejecting side does not report. Handshake timeouts are routine because browsers
 * preconnect and health checks open connections without using them.
 */
const UNREPORTED: ReadonlySet<RefusalReason> = new Set([
  'superseded',
  'duplicate-id',
  'handshake-timeout',
] as const);
/** Matches untrusted-certificate errors, but not expiry or a host name mismatch. */
const UNTRUSTED = /certificate(?! has expired|'s altnames)/;
const MAX_SILENT_FAILURES = 8;
const MAX_PEERS = 1_000;

/** Why a connection failed or ended. */
export interface Ending {
  /** Shown in `status().links`: a reason's name or the operating system's error message. */
  readonly problem: string;
  readonly reason: RefusalReason | undefined;
}

/** Parses the text of a close frame as a reason, if it is one. */
export function reasonIn(problem: string): RefusalReason | undefined {
  return Object.hasOwn(DESCRIPTIONS, problem) ? (problem as RefusalReason) : undefined;
}

/** Builds the error explaining why `peer`, dialled at `url`, is not connected. */
export function notConnected(
  peer: NodeId,
  url: string | undefined,
  ending: Ending | undefined,
): WebSocketTransportError {
  const why = ending?.reason ? DESCRIPTIONS[ending.reason] : (ending?.problem ?? 'no response yet');
  const isUntrusted = ending?.reason === undefined && UNTRUSTED.test(why);
  const hint = isUntrusted ? '; see the option ca' : '';
  const name = JSON.stringify(peer);
  const message =
    url === undefined && ending === undefined
      ? `no address is known for ${name}, and it has not connected`
      : `no connection with ${name}${url === undefined ? '' : ` at ${withoutPassword(url)}`}: ${why}${hint}`;
  const { reason } = ending ?? {};
  const code = isUntrusted ? 'WS_TRANSPORT_UNTRUSTED' : 'WS_TRANSPORT_NOT_CONNECTED';
  return new WebSocketTransportError(code, message, { peer, reason });
}

function withoutPassword(url: string): string {
  return url.replace(/(?<=[/][/])[^/]*@/, '');
}

export class ConnectionErrors {
  readonly #listener: ProblemListener;
  readonly #onListenerError: HandlerErrorListener;
  readonly #reported = new Map<NodeId, Set<string>>();

  constructor(listener: ProblemListener, onListenerError: HandlerErrorListener | undefined) {
    this.#listener = listener;
    this.#onListenerError = onListenerError ?? ((error) => void Promise.reject(error));
  }

  /** Records the `failures`th consecutive failed dial or lost connection. */
  failed(peer: NodeId, url: string | undefined, ending: Ending, failures: number): void {
    if (ending.reason === 'superseded') return;
    const problem = notConnected(peer, url, ending);
    const isTransient = TRANSIENT.has(ending.reason) && problem.code !== 'WS_TRANSPORT_UNTRUSTED';
    if (isTransient && failures < MAX_SILENT_FAILURES) return;
    this.#report(peer, ending.reason ?? problem.code, () => problem);
  }

  /**
   * Records a connection that this side rejected. Pass `peer` only if it has authenticated;
   * otherwise an attacker could flood the log with invented names.
   */
  refused(reason: RefusalReason, peer: NodeId | undefined): void {
    if (UNREPORTED.has(reason)) return;
    this.#report(peer ?? '', `here ${reason}`, () => {
      const who = peer === undefined ? 'a connection' : JSON.stringify(peer);
      const message = `refused ${who}: ${DESCRIPTIONS[reason]}`;
      return new WebSocketTransportError('WS_TRANSPORT_REFUSED', message, { peer, reason });
    });
  }

  /**
   * Reports that a channel could not decode a message, once per channel and `scope`. For nodes, the
   * scope is the peer. All clients share one scope, because a client with one token can connect
   * under any number of names and would flood the log.
   */
  undecodable({ from: peer, channel, error: cause }: Rejection, scope: NodeId = peer): void {
    this.#report(scope, `channel ${channel}`, () => {
      const message =
        `cannot decode a message from ${JSON.stringify(peer)} on channel '${channel}' ` +
        `(${cause instanceof Error ? cause.message : 'rejected'}): ` +
        'check that both run compatible versions';
      return new WebSocketTransportError('WS_TRANSPORT_UNDECODABLE', message, { peer, cause });
    });
  }

  /** Resets deduplication for `peer` after a stable connection, so new failures are reported. */
  reset(peer: NodeId): void {
    this.#reported.delete(peer);
  }

  #report(peer: NodeId, kind: string, problem: () => WebSocketTransportError): void {
    const reported = this.#reported.get(peer) ?? new Set();
    if (reported.has(kind)) return;
    // Bounds memory, since a long-running node may see any number of peer ids.
    if (this.#reported.size >= MAX_PEERS) this.#reported.clear();
    this.#reported.set(peer, reported.add(kind));
    try {
      this.#listener(problem());
    } catch (error) {
      this.#onListenerError(error);
    }
  }
}
