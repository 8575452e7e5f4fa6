/**
 * The server of operational transformation: it checks access, tracks the sessions of each document,
 * and passes requests to that document's queue (hosted-document.ts). A document stays in memory
 * while it has a session or a request.
 */

import { type Clock, systemClock } from '@ds/clock';
import {
  callable,
  checkOptions,
  type Fields,
  integer,
  invokeSafely,
  MONOTONIC_CLOCK,
  messageOf,
  narrowing,
  object,
  problemReporter,
  required,
  type SharedPorts,
  Shutdown,
  type ShutdownOptions,
  syncFunction,
  TRANSPORT_WITH_PEERS,
} from '@ds/internal';
import { CrdtError, closedError } from '../errors.ts';
import { DocumentLog, type OtJournal } from './document-log.ts';
import { HostedDocument, UNAVAILABLE } from './hosted-document.ts';
import {
  type Address,
  addressed,
  CHANNEL,
  decodeMessage,
  isRequest,
  type Message,
  maxPayloadBytes,
  type OtChannel,
  type OtTransport,
  type Request,
  type Response,
  rejection,
  transitHeartbeats,
} from './messages.ts';
import { OT_TYPE, type OtType } from './ot-type.ts';
import { textType } from './text-type.ts';

/** The options of {@link serveOt}. */
export interface OtServerOptions extends SharedPorts {
  /** Reaches the clients. A document and each operation must fit in one of its messages. */
  readonly transport: OtTransport;
  /** Stores the documents, in the categories `ot` and `ot-snapshot`. */
  readonly journal: OtJournal;
  /** The type of all documents. Clients must use the same. @default textType */
  readonly type?: OtType<unknown, unknown> | undefined;
  /**
   * Decides what a peer may do with a document. It is called for every message in either
   * direction, so it must be synchronous and cheap.
   * @default every peer that the transport admits may write
   */
  readonly access?: (peer: string, id: string) => 'write' | 'read' | 'none';
  /** How many documents one peer may have open. @default 256 */
  readonly maxSessionsPerPeer?: number | undefined;
  /** Receives errors of the journal and of `access`. Clients retry. @default console.warn */
  readonly onError?: ((error: unknown) => void) | undefined;
  /**
   * Is told of those errors, unless `onError` is given.
   * @default console.warn
   */
  readonly onProblem?: ((problem: string) => void) | undefined;
  /** Bounds the wait of `close` for reads. @default systemClock */
  readonly clock?: Clock | undefined;
}

/** The state of a server. Counts start at 0 with each server. */
export interface OtServerStatus {
  /** The documents in memory. */
  readonly documents: number;
  /** The open documents of all clients. */
  readonly sessions: number;
  /** The operations that it has appended to the journal. */
  readonly commits: number;
  /** The requests that it has rejected. The transport counts malformed messages. */
  readonly rejected: number;
}

/** A running server. */
export interface OtServer extends AsyncDisposable {
  /** Returns the current counts. */
  status(): OtServerStatus;
  /** Like `close()`, until `signal` aborts. It then rejects if writes are `unconfirmed`. */
  close(options: ShutdownOptions | undefined): Promise<void>;
  /** Finishes the queued requests and stops. The transport and the journal stay open. */
  close(): Promise<void>;
}

const FIELDS: Fields<OtServerOptions> = {
  transport: required(TRANSPORT_WITH_PEERS),
  journal: required(object<OtJournal>('a Journal', 'append', 'read', 'retain')),
  type: OT_TYPE,
  access: narrowing(syncFunction),
  maxSessionsPerPeer: integer(1),
  onError: callable,
  onProblem: callable,
  clock: MONOTONIC_CLOCK,
  random: callable,
};

/**
 * Serves documents to the clients of `transport`. A document exists from its first edit.
 *
 * @example
 * ```ts
 * const server = serveOt({ transport, journal: await openJournal({ store }) });
 * ```
 */
export function serveOt(options: OtServerOptions): OtServer {
  return new Server(checkOptions('serveOt', options, FIELDS));
}

interface Session extends Address {
  readonly peer: string;
  inTransit?: Transit;
}

/** A large response that the client may not have received yet, and so keeps asking for. */
interface Transit {
  /** The revision that its commits follow; undefined for a snapshot. */
  readonly after: number | undefined;
  /** The number of such requests to ignore. */
  heartbeats: number;
}

interface OpenDocument {
  readonly hosted: HostedDocument;
  readonly sessions: Set<Session>;
}

class Server implements OtServer {
  readonly #options: OtServerOptions;
  readonly #channel: OtChannel<Message>;
  readonly #stopWatchingPeers: () => void;
  readonly #documents = new Map<string, OpenDocument>();
  /** By peer, and then by session id. */
  readonly #sessions = new Map<string, Map<string, Session>>();
  readonly #shutdown: Shutdown;
  #commits = 0;
  #rejected = 0;
  #isClosed = false;

  constructor(options: OtServerOptions) {
    this.#options = options;
    this.#shutdown = new Shutdown({
      clock: options.clock ?? systemClock,
      error: closedError,
      untracked: () =>
        [...this.#documents.values()].reduce((sum, { hosted }) => sum + hosted.unconfirmed, 0),
    });
    this.#channel = options.transport.channel(CHANNEL, decodeMessage);
    this.#channel.onMessage((peer, message) => {
      if (isRequest(message) && !this.#isClosed) this.#receive(peer, message);
    });
    this.#stopWatchingPeers = options.transport.onPeer(({ kind, peer }) => {
      if (kind !== 'down') return;
      for (const session of this.#sessions.get(peer)?.values() ?? []) this.#unsubscribe(session);
    });
  }

  status(): OtServerStatus {
    let sessions = 0;
    for (const ofPeer of this.#sessions.values()) sessions += ofPeer.size;
    const documents = this.#documents.size;
    return { documents, sessions, commits: this.#commits, rejected: this.#rejected };
  }

  close(options: ShutdownOptions = {}): Promise<void> {
    return this.#shutdown.close(options, () => this.#close());
  }

  async #close(): Promise<void> {
    this.#isClosed = true;
    this.#stopWatchingPeers();
    const working = [...this.#documents.values()].map(({ hosted }) => hosted.working);
    await this.#shutdown.wait(Promise.all(working));
    this.#channel.close();
    this.#documents.clear();
    this.#sessions.clear();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #receive(peer: string, request: Address & Request): void {
    const known = this.#sessions.get(peer)?.get(request.session);
    if (request.kind === 'leave') {
      if (known !== undefined) this.#unsubscribe(known);
      return;
    }
    const transit = known?.inTransit;
    if (transit !== undefined && request.kind !== 'submit') {
      const after = request.kind === 'sync' ? request.revision : undefined;
      if (after === transit.after && transit.heartbeats-- > 0) return;
    }
    // A session keeps the document that it first named.
    const session = known ?? { peer, document: request.document, session: request.session };
    const refusal =
      this.#checkAccess(session, request.kind === 'submit') ??
      (known ? undefined : this.#checkSessionLimit(peer));
    if (refusal !== undefined) this.#send(session, refusal);
    else this.#subscribe(session).enqueue(request, (response) => this.#send(session, response));
  }

  /** Returns the rejection to send, if any. */
  #checkAccess({ peer, document }: Session, isWrite: boolean): Response | undefined {
    const { access } = this.#options;
    if (access === undefined) return undefined;
    try {
      const granted = access(peer, document);
      if (granted === 'write' || (granted === 'read' && !isWrite)) return undefined;
    } catch (error) {
      this.#report(error);
      return UNAVAILABLE;
    }
    const reason = `this client may not ${isWrite ? 'edit' : 'read'} the document`;
    return rejection(new CrdtError('CRDT_REJECTED', reason));
  }

  #checkSessionLimit(peer: string): Response | undefined {
    const { maxSessionsPerPeer = 256 } = this.#options;
    if ((this.#sessions.get(peer)?.size ?? 0) < maxSessionsPerPeer) return undefined;
    const reason = `this client has ${maxSessionsPerPeer} documents open; close one, or raise maxSessionsPerPeer`;
    return rejection(new CrdtError('CRDT_LIMIT', reason));
  }

  #subscribe(session: Session): HostedDocument {
    const ofPeer = this.#sessions.get(session.peer) ?? new Map<string, Session>();
    this.#sessions.set(session.peer, ofPeer.set(session.session, session));
    const document = this.#documents.get(session.document) ?? this.#host(session.document);
    document.sessions.add(session);
    return document.hosted;
  }

  #unsubscribe(session: Session): void {
    const ofPeer = this.#sessions.get(session.peer);
    ofPeer?.delete(session.session);
    if (ofPeer?.size === 0) this.#sessions.delete(session.peer);
    this.#documents.get(session.document)?.sessions.delete(session);
    this.#unloadIfUnused(session.document);
  }

  #host(id: string): OpenDocument {
    const { journal, transport, type = textType } = this.#options;
    const sessions = new Set<Session>();
    const hosted = new HostedDocument({
      type,
      log: new DocumentLog(journal, id, type.name),
      maxBytes: maxPayloadBytes(transport),
      broadcast: (response) => {
        for (const each of sessions) this.#send(each, this.#checkAccess(each, false) ?? response);
      },
      onCommitted: (count) => {
        this.#commits += count;
      },
      onError: (error) => this.#report(error),
      onIdle: () => this.#unloadIfUnused(id),
    });
    const document = { hosted, sessions };
    this.#documents.set(id, document);
    return document;
  }

  #unloadIfUnused(id: string): void {
    const document = this.#documents.get(id);
    if (document?.sessions.size === 0 && !document.hosted.working) this.#documents.delete(id);
  }

  /** A response that is lost, also to backpressure, is made up for by the client's heartbeat. */
  #send(session: Session, response: Response): void {
    if (this.#shutdown.givenUp.aborted) return;
    if (response.kind === 'rejected') this.#rejected += 1;
    if (this.#channel.isClosed()) return;
    const result = this.#channel.send(session.peer, addressed(session, response));
    if (result !== 'queued' || response.kind === 'rejected') return;
    const isSnapshot = response.kind === 'snapshot';
    const heartbeats = transitHeartbeats(
      isSnapshot
        ? response.value.length
        : response.commits.reduce((sum, { operation }) => sum + operation.length, 0),
    );
    if (heartbeats > 0) {
      session.inTransit = { after: isSnapshot ? undefined : response.after, heartbeats };
    }
  }

  #report(error: unknown): void {
    const { onError, onProblem } = this.#options;
    const what = 'the OT server failed a request:';
    if (onError) invokeSafely('@ds/crdt: onError of serveOt', onError, error);
    else if (onProblem) problemReporter('@ds/crdt', onProblem)(`${what} ${messageOf(error)}`);
    else console.warn(`@ds/crdt: ${what}`, error);
  }
}
