/**
 * Why there is no connection, in words for the people who have to mend it.
 *
 * Each side knows half of it: whoever refuses knows why, whoever was refused hears the reason with
 * the end of the connection. Both tell, since people look at either.
 */
import type { HandlerErrorListener, NodeId, Rejection } from '@ds/transport';
import type { RefusalReason } from './close-reason.ts';
import { WebSocketTransportError } from './errors.ts';

/** Takes a problem with a connection; each once per peer and reason, until they are connected. */
export type ProblemListener = (problem: WebSocketTransportError) => void;

/** They do not say which side refused, because both sides use them. */
const WORDS: Readonly<Record<RefusalReason, string>> = {
  'bad-hello': 'that is the wrong kind of door, or something else speaks there',
  'wrong-version': 'the two speak different versions of the protocol',
  'wrong-node': 'a node of another name listens at that address',
  self: 'both have the same name',
  'wrong-key': 'the two hold different keys',
  'not-accepted': 'the option accept does not take that name',
  'duplicate-id': 'another process is connected under the same name',
  superseded: 'another connection came up first',
  'too-many-connections': 'there is no room; see maxConnections',
  'too-many-handshakes': 'too many connect at once; see maxHandshakes',
  'handshake-timeout': 'the handshake took too long; see handshakeTimeoutMs',
  'not-a-websocket': 'that is no WebSocket',
  'bad-frame': 'a frame was damaged',
  'too-deep': 'a message was nested too deeply',
  'too-large': 'a message was too large; maxMessageBytes has to be the same everywhere',
  'too-slow': 'what was sent was not read',
  'wrong-token': 'nobody has that token',
  'wrong-name': 'the token does not give that name',
  'too-many-clients': 'there is no room; see maxClients and maxPerIdentity',
};

/** These come and go by themselves, as when nodes start one after the other. */
const TRANSIENT: ReadonlySet<RefusalReason | undefined> = new Set([
  undefined,
  'duplicate-id',
] as const);
/**
 * The side that refuses does not report these. The last one because browsers open connections that
 * they may need later, and monitors open some only to see whether they can.
 */
const UNREMARKABLE: ReadonlySet<RefusalReason> = new Set([
  'superseded',
  'duplicate-id',
  'handshake-timeout',
] as const);
/** The two will not trust each other by themselves. What has ended, or names another, is no such. */
const UNTRUSTED = /certificate(?! has expired|'s altnames)/;
const MAX_SILENT_FAILURES = 8;
const MAX_PEERS = 1_000;

/** What is known of a connection that failed or ended. */
export interface Ending {
  /** For people and for `links`: a reason by its name, or what the operating system says. */
  readonly problem: string;
  readonly reason: RefusalReason | undefined;
}

/** The reason that the other side gave for the end, if it was one. */
export function reasonIn(problem: string): RefusalReason | undefined {
  return Object.hasOwn(WORDS, problem) ? (problem as RefusalReason) : undefined;
}

/** Why `peer`, which is dialled at `url`, is not connected. */
export function notConnected(
  peer: NodeId,
  url: string | undefined,
  ending: Ending | undefined,
): WebSocketTransportError {
  const why = ending?.reason ? WORDS[ending.reason] : (ending?.problem ?? 'no answer so far');
  const isUntrusted = ending?.reason === undefined && UNTRUSTED.test(why);
  const hint = isUntrusted ? '; see the option ca' : '';
  const name = JSON.stringify(peer);
  const message =
    url === undefined && ending === undefined
      ? `no address is known for ${name}, and it does not dial`
      : `no connection with ${name}${url === undefined ? '' : ` at ${url}`}: ${why}${hint}`;
  const { reason } = ending ?? {};
  const code = isUntrusted ? 'WS_TRANSPORT_UNTRUSTED' : 'WS_TRANSPORT_NOT_CONNECTED';
  return new WebSocketTransportError(code, message, { peer, reason });
}

export class ConnectionErrors {
  readonly #listener: ProblemListener;
  readonly #onListenerError: HandlerErrorListener;
  readonly #told = new Map<NodeId, Set<string>>();

  constructor(listener: ProblemListener, onListenerError: HandlerErrorListener | undefined) {
    this.#listener = listener;
    this.#onListenerError = onListenerError ?? ((error) => void Promise.reject(error));
  }

  /** A dial has failed, or a connection ended, for the `failures`th time in a row. */
  failed(peer: NodeId, url: string | undefined, ending: Ending, failures: number): void {
    if (ending.reason === 'superseded') return;
    const problem = notConnected(peer, url, ending);
    const isPassing = TRANSIENT.has(ending.reason) && problem.code !== 'WS_TRANSPORT_UNTRUSTED';
    if (isPassing && failures < MAX_SILENT_FAILURES) return;
    this.#tell(peer, ending.reason ?? problem.code, () => problem);
  }

  /**
   * Somebody was refused here. `peer` is given only when it has proved its name: others could fill
   * the console with as many names as they like.
   */
  refused(reason: RefusalReason, peer: NodeId | undefined): void {
    if (UNREMARKABLE.has(reason)) return;
    this.#tell(peer ?? '', `here ${reason}`, () => {
      const who = peer === undefined ? 'a connection' : JSON.stringify(peer);
      const message = `refused ${who}: ${WORDS[reason]}`;
      return new WebSocketTransportError('WS_TRANSPORT_REFUSED', message, { peer, reason });
    });
  }

  /**
   * A channel could not decode a message. Reported once per channel and `scope`. Clients share one
   * scope, because one token allows any number of names.
   */
  undecodable({ from: peer, channel, error: cause }: Rejection, scope: NodeId = peer): void {
    this.#tell(scope, `channel ${channel}`, () => {
      const message =
        `cannot decode a message from ${JSON.stringify(peer)} on channel '${channel}' ` +
        `(${cause instanceof Error ? cause.message : 'rejected'}): ` +
        'check that both run compatible versions';
      return new WebSocketTransportError('WS_TRANSPORT_UNDECODABLE', message, { peer, cause });
    });
  }

  /** It was connected for a while: what happens from here on is news. */
  solved(peer: NodeId): void {
    this.#told.delete(peer);
  }

  #tell(peer: NodeId, kind: string, problem: () => WebSocketTransportError): void {
    const told = this.#told.get(peer) ?? new Set();
    if (told.has(kind)) return;
    // Limits the memory: names come and go for as long as a node runs.
    if (this.#told.size >= MAX_PEERS) this.#told.clear();
    this.#told.set(peer, told.add(kind));
    try {
      this.#listener(problem());
    } catch (error) {
      this.#onListenerError(error);
    }
  }
}
