/**
 * Raft client: finds the leader, retries with jittered exponential backoff, and applies each
 * command exactly once.
 *
 * It registers a session and numbers its commands, so members deduplicate retries and return the
 * cached result (thesis 6.3). Each command acknowledges earlier results, which members may then
 * discard. If the session expires, the client registers a new one, and rejects only the commands
 * that may have been applied in the old one.
 *
 * Invariants: a sequence number identifies one command; `acknowledged` covers only settled
 * commands. Cost: one request per attempt; no state for settled commands.
 */

import { type Clock, sleep, systemClock } from '@ds/clock';
import {
  argument,
  arrayOf,
  bytes,
  callable,
  checkOptions,
  eitherSignal,
  type Fields,
  name as nameKind,
  number,
  object,
  orAborted,
  positive,
  renameOptions,
  required,
} from '@ds/internal';
import { Backoff, type BackoffOptions } from '@ds/resilience';
import { type NodeId, Requests, type Transport, TransportError } from '@ds/transport';
import { OperatorAlerts } from '../driver/monitoring/alerts.ts';
import { messageOf, RaftError } from '../errors.ts';
import { MAX_COUNT } from '../log/entry.ts';
import type { RaftNode } from '../node/node.ts';
import { clock as clockKind, nodeId, transport as transportKind, WAIT } from '../validators.ts';
import {
  type Addressed,
  type ClientRequest,
  type ClientResponse,
  decodeRequest,
  decodeResponse,
  encodeRequest,
} from './client-protocol.ts';
import { ClientSession } from './client-session.ts';
import { CLIENT_CHANNEL, type ServeClientsOptions, serveOn } from './serve-clients.ts';

export interface RaftClientOptions {
  /**
   * Members to contact, in any order. Leader hints lead to others, if the transport reaches them.
   */
  readonly servers: readonly NodeId[];
  /** Stays open when the client closes. */
  readonly transport: Transport;
  /**
   * This process's own node, if it is a member. The client then also serves the other members'
   * clients, because a transport can open a channel only once. It serves only writes: each member
   * reads from its own state machine.
   */
  readonly member?: RaftNode | undefined;
  /**
   * Serves external clients on a separate transport and forwards their requests to the leader, so
   * they need to reach only one member. Requires `member`.
   */
  readonly proxy?: ProxyOptions | undefined;
  /** @deprecated Use `proxy`. */
  readonly door?: ProxyOptions | undefined;
  /** @default systemClock */
  readonly clock?: Clock;
  /** Returns a number in [0, 1). @default Math.random */
  readonly random?: () => number;
  /** Timeout of one attempt against one member. @default 2_000 */
  readonly timeoutMs?: number;
  /** Delays between attempts. @default 20 ms to 1 s, full jitter */
  readonly backoff?: BackoffOptions;
  /** @default 'raft-client' */
  readonly channelName?: string;
  /**
   * Called with the cause when a call has been retrying for 10 seconds. The call keeps retrying.
   * @default console.warn
   */
  readonly onProblem?: (problem: string) => void;
}

/** See {@link ServeClientsOptions}. */
export type ProxyOptions = Pick<ServeClientsOptions, 'transport' | 'query'>;

export interface CallOptions {
  /** Aborts the wait. The command may still be applied. */
  readonly signal?: AbortSignal | undefined;
}

export interface QueryOptions extends CallOptions {
  /** As for `RaftNode.readIndex`. @default 0 */
  readonly maxStalenessMs?: number | undefined;
}

const FIELDS: Fields<Omit<RaftClientOptions, 'door'>> = {
  servers: required(arrayOf(nodeId)),
  transport: required(transportKind),
  member: object<RaftNode>('a RaftNode', 'propose', 'readIndex', 'registerSession', 'status'),
  proxy: object<ProxyOptions>('{ transport, query }', 'query'),
  clock: clockKind,
  random: callable,
  timeoutMs: positive,
  backoff: object('an object of options for Backoff'),
  channelName: nameKind,
  onProblem: callable,
};

const QUERY: Fields<QueryOptions> = { ...WAIT, maxStalenessMs: number(0) };

/** Longer than an election or another transient outage. */
const ALERT_AFTER_MS = 10_000;

/** Transport errors that guarantee that the request was not sent. */
const NOT_SENT: ReadonlySet<string> = new Set(['REQUEST_UNREACHABLE', 'REQUEST_SATURATED']);

export class RaftClient {
  readonly #options: RaftClientOptions;
  readonly #clock: Clock;
  readonly #requests: Requests<unknown, unknown>;
  readonly #served: Requests<unknown, unknown> | undefined;
  readonly #closed = new AbortController();
  /** The given servers, and the reachable leaders that hints have named. */
  #servers: readonly NodeId[];
  /** Target of the next request: the presumed leader. */
  #server: NodeId;
  #session: Promise<ClientSession> | undefined;
  /** Group id from the first response; 0 until then. */
  #group = 0;
  readonly #alerts: OperatorAlerts;
  /** The transport error of the latest attempt, if it had one. */
  #failure: unknown;

  constructor(given: RaftClientOptions) {
    const options = renameOptions('RaftClient', given, { door: 'proxy' });
    checkOptions('RaftClient', options, FIELDS);
    const { servers, transport, clock = systemClock, random } = options;
    const { channelName: name = CLIENT_CHANNEL, backoff, member, proxy } = options;
    const [first] = servers;
    if (first === undefined)
      throw new RangeError('RaftClient: servers must name at least one server');
    if (proxy && !member)
      throw new TypeError("RaftClient: proxy requires member; pass this process's node as member");
    // Validate the options now; otherwise a mistake would surface only at the first retry.
    new Backoff(backoff);
    this.#options = options;
    this.#clock = clock;
    // Bound, so that callers can pass `{ execute: client.propose }`.
    this.propose = this.propose.bind(this);
    this.#servers = [...servers];
    this.#server = first;
    const { self } = transport;
    const warn = (problem: string): void => console.warn(`@ds/raft: ${self}: ${problem}`);
    this.#alerts = new OperatorAlerts({ self, onProblem: options.onProblem ?? warn });
    const codecs = { decodeRequest, decodeResponse };
    const common = { clock, name, ...codecs, ...(random && { random }) };
    this.#requests = new Requests<unknown, unknown>({ transport, ...common });
    if (member) serveOn(this.#requests, { node: member, transport, query: refuseQuery });
    if (member === undefined || proxy === undefined) return;
    this.#served = new Requests<unknown, unknown>({ transport: proxy.transport, ...common });
    const askLeader = this.#requestFromLeader.bind(this);
    serveOn(this.#served, { node: member, ...proxy, askLeader });
  }

  /**
   * Applies `command` exactly once and resolves with the state machine's result. Retries
   * indefinitely, so pass a signal.
   * @throws {RaftError} `RAFT_SESSION_EXPIRED` if the session expired while the outcome was
   *   unknown; `RAFT_REFUSED` if the state machine rejects the command; `RAFT_ANSWER_TOO_LARGE`;
   *   `RAFT_WRONG_IDENTITY` if a server belongs to another cluster; `RAFT_CLOSED`.
   */
  async propose(command: Uint8Array, options: CallOptions = {}): Promise<Uint8Array> {
    argument('propose: the command', command, bytes);
    const { signal } = checkOptions('propose', options, WAIT);
    for (;;) {
      const opened = (this.#session ??= this.#register());
      const session = await orAborted(opened, signal).catch((error: unknown) => {
        if (signal?.aborted) throw withCause(signal.reason, this.#server, this.#failure);
        if (this.#session === opened) this.#session = undefined;
        throw error;
      });
      const sequence = session.take();
      if (session.isFull && this.#session === opened) this.#session = undefined;
      try {
        const answer = await this.#retryUntilFinal(
          () => ({ kind: 'propose', command, tag: session.tag(sequence) }),
          signal,
        );
        if (answer.response.kind === 'result') return answer.response.result;
        if (this.#session === opened) this.#session = undefined;
        if (answer.maybeApplied) {
          const text = 'the session expired while the outcome of the command was unknown';
          throw new RaftError('RAFT_SESSION_EXPIRED', text);
        }
      } finally {
        session.settle(sequence);
      }
    }
  }

  /**
   * Runs `query` against a member's state machine. The read is linearizable, or at most
   * `maxStalenessMs` stale. Retries indefinitely, so pass a signal.
   */
  async query(query: Uint8Array, options: QueryOptions = {}): Promise<Uint8Array> {
    argument('query: the query', query, bytes);
    const { signal, maxStalenessMs: givenMs = 0 } = checkOptions('query', options, QUERY);
    const maxStalenessMs = Math.min(Math.floor(givenMs), MAX_COUNT);
    const request: ClientRequest = { kind: 'query', query, maxStalenessMs };
    const { response } = await this.#retryUntilFinal(() => request, signal);
    if (response.kind !== 'result')
      throw new TypeError(`unexpected response to a query: ${response.kind}`);
    return response.result;
  }

  /** Replaces `servers` after a membership change. Pending calls continue with the new list. */
  setServers(servers: readonly NodeId[]): void {
    const [first] = argument('setServers: the servers', servers, arrayOf(nodeId));
    if (first === undefined) throw new RangeError('setServers: name at least one server');
    this.#servers = [...servers];
    if (!servers.includes(this.#server)) this.#server = first;
  }

  /** Rejects pending calls with `RAFT_CLOSED`. Idempotent. */
  close(): void {
    this.#closed.abort(new RaftError('RAFT_CLOSED', 'the client was closed'));
    this.#requests.close();
    this.#served?.close();
  }

  /** Shared by all calls that need a session, so no single caller's signal aborts it. */
  async #register(): Promise<ClientSession> {
    const { response } = await this.#retryUntilFinal(() => ({ kind: 'register' }), undefined);
    if (response.kind !== 'session')
      throw new TypeError(`unexpected response to a session registration: ${response.kind}`);
    return new ClientSession(response.session);
  }

  /** Retries until it gets a response that another retry would not change. */
  async #retryUntilFinal(
    request: () => ClientRequest,
    signal: AbortSignal | undefined,
  ): Promise<{ readonly response: ClientResponse; readonly maybeApplied: boolean }> {
    const { random, backoff: options = { initialMs: 20, maxMs: 1_000 } } = this.#options;
    const backoff = new Backoff({ ...options, ...(random && { random }) });
    const ended = eitherSignal(signal, this.#closed.signal);
    let maybeApplied = false;
    const startedMs = this.#clock.monotonic();
    for (;;) {
      ended.throwIfAborted();
      const asked = this.#server;
      const response = await this.#request(asked, request(), ended);
      switch (response.kind) {
        case 'session':
        case 'result':
        case 'expired':
          this.#alerts.clear('servers');
          return { response, maybeApplied };
        case 'refused':
          throw new RaftError('RAFT_REFUSED', response.reason);
        case 'too-large':
          throw new RaftError('RAFT_ANSWER_TOO_LARGE', response.reason);
        case 'other-group':
          this.#switchServer(asked, undefined);
          throw otherGroup(asked);
        case 'not-leader':
          // Follow a leader hint immediately, without backoff.
          if (this.#switchServer(asked, response.leader)) continue;
          break;
        case 'overloaded':
          break;
        case 'not-sent':
          this.#switchServer(asked, undefined);
          break;
        case 'uncertain':
          maybeApplied = true;
          this.#switchServer(asked, undefined);
      }
      if (this.#clock.monotonic() - startedMs >= ALERT_AFTER_MS) this.#alertUnavailable();
      await sleep(this.#clock, backoff.nextMs(), ended);
    }
  }

  #alertUnavailable(): void {
    const { member } = this.#options;
    const servers = this.#servers;
    // With `member`, the members' clients serve each other without `serveClients`.
    const toServe = member ? '' : `, and ${servers.join(', ')} must call serveClients`;
    const why = this.#failure === undefined ? 'no leader' : messageOf(this.#failure);
    const cause =
      member || servers.some((server) => this.#isConnected(server))
        ? `a majority of the cluster must be up${toServe}`
        : `none of the servers ${servers.join(', ')} is reachable; start them, or pass the ` +
          'current members to setServers if they were replaced';
    this.#alerts.raise(
      'servers',
      `calls have waited for ${ALERT_AFTER_MS / 1_000} seconds: ${cause} (last error: ${why})`,
    );
  }

  #isConnected(server: NodeId): boolean {
    return [...this.#options.transport.peers()].includes(server);
  }

  async #request(
    server: NodeId,
    request: ClientRequest,
    signal: AbortSignal,
  ): Promise<ClientResponse | { readonly kind: 'not-sent' }> {
    const { timeoutMs = 2_000 } = this.#options;
    try {
      const plain = encodeRequest({ group: this.#group, body: request });
      const answer = await this.#requests.request(server, plain, { timeoutMs, signal });
      const { group, body } = answer as Addressed<ClientResponse>;
      this.#failure = undefined;
      this.#group ||= group;
      return group > 0 && group !== this.#group ? { kind: 'other-group' } : body;
    } catch (error) {
      if (signal.aborted) throw withCause(signal.reason, server, this.#failure);
      this.#failure = error;
      // A `TRANSPORT_` error concerns the transport itself, so a retry would fail the same way.
      if (!(error instanceof TransportError) || error.code.startsWith('TRANSPORT_')) throw error;
      return { kind: NOT_SENT.has(error.code) ? 'not-sent' : 'uncertain' };
    }
  }

  async #requestFromLeader(
    leader: NodeId,
    request: ClientRequest,
    signal: AbortSignal,
  ): Promise<ClientResponse> {
    const response = await this.#request(leader, request, signal);
    return response.kind === 'not-sent' ? { kind: 'not-leader', leader: undefined } : response;
  }

  /**
   * Switches to `leader`, or else to the server after `asked`. Returns whether to retry
   * immediately.
   */
  #switchServer(asked: NodeId, leader: NodeId | undefined): boolean {
    // A concurrent call has already switched servers.
    if (this.#server !== asked) return true;
    if (leader !== undefined && leader !== asked) {
      // Remember the leader, because it may outlive every given server.
      if (!this.#servers.includes(leader) && this.#isConnected(leader)) {
        this.#servers = [...this.#servers, leader];
      }
      this.#server = leader;
      return true;
    }
    const servers = this.#servers;
    this.#server = servers[(servers.indexOf(asked) + 1) % servers.length] ?? asked;
    return false;
  }
}

function refuseQuery(): never {
  throw new TypeError('this cluster serves no queries: each member reads its own state machine');
}

/** Two clusters use the same node names, and an operator must choose one. */
function otherGroup(server: NodeId): RaftError {
  const text =
    `'${server}' belongs to another cluster than the one this client has used: forceNewCluster was ` +
    'run, or an address is wrong. Choose the cluster to keep, stop the other, and create a new client';
  return new RaftError('RAFT_WRONG_IDENTITY', text);
}

/** Returns the abort reason itself, adding the last failure as its `cause` if it has none. */
function withCause(reason: unknown, server: NodeId, failure: unknown): unknown {
  if (!(reason instanceof Error) || reason.cause !== undefined) return reason;
  const text = `'${server}' has not responded: check that it is up and serves clients`;
  const value = new Error(text, { cause: failure });
  Reflect.defineProperty(reason, 'cause', { value, configurable: true, writable: true });
  return reason;
}
