/**
 * A client of a group, from a process that is no member: finds the leader, tries again with growing
 * and jittered waits, and has every command applied once, however often it had to be sent.
 *
 * It opens one session and numbers its commands; a member that has applied a command answers a
 * repeated one from memory (thesis 6.3). Later commands say which answers the client has, so that
 * members may forget them. If the group has forgotten the session, the client opens another. Then
 * only a command rejects that may have been applied in the old one.
 *
 * Invariants: every sequence of a session is one command; `acknowledged` covers settled ones only.
 * Cost: a request per attempt; nothing is kept of what is settled.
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
  /** Members to ask, in any order; others are found through them if the transport reaches them. */
  readonly servers: readonly NodeId[];
  /** Stays open when the client closes. */
  readonly transport: Transport;
  /**
   * For a process that is a member itself: its client serves those of the others as well, on the
   * same channel, since one transport has a channel once. They write; each reads its own machine.
   */
  readonly member?: RaftNode | undefined;
  /**
   * For a member: where clients come in who are none, on a transport of their own. They have to
   * reach one member only, since each asks the leader for them.
   */
  readonly proxy?: ProxyOptions | undefined;
  /** @deprecated Use `proxy`. */
  readonly door?: ProxyOptions | undefined;
  /** @default systemClock */
  readonly clock?: Clock;
  /** A number in [0, 1). @default Math.random */
  readonly random?: () => number;
  /** How long to wait for one member's answer. @default 2_000 */
  readonly timeoutMs?: number;
  /** The waits between attempts. @default 20 ms to 1 s, full jitter */
  readonly backoff?: BackoffOptions;
  /** @default 'raft-client' */
  readonly channelName?: string;
  /**
   * Told when a call has waited for 10 seconds without any answer, and why. Calls go on waiting.
   * @default one line on the console
   */
  readonly onProblem?: (problem: string) => void;
}

/** See {@link ServeClientsOptions}. */
export type ProxyOptions = Pick<ServeClientsOptions, 'transport' | 'query'>;

export interface CallOptions {
  /** Ends the waiting; whether a command is applied is then unknown. */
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

/** Longer than an election takes, and whatever else passes by itself. */
const ALERT_AFTER_MS = 10_000;

/** Requests that the transport did not take were never sent. */
const NOT_SENT: ReadonlySet<string> = new Set(['REQUEST_UNREACHABLE', 'REQUEST_SATURATED']);

export class RaftClient {
  readonly #options: RaftClientOptions;
  readonly #clock: Clock;
  readonly #requests: Requests<unknown, unknown>;
  readonly #served: Requests<unknown, unknown> | undefined;
  readonly #closed = new AbortController();
  /** Whom to ask next: the leader, as far as is known. */
  #server: NodeId;
  #session: Promise<ClientSession> | undefined;
  /** Whose members have answered so far; 0 before any has. */
  #group = 0;
  readonly #alerts: OperatorAlerts;
  /** Why the latest attempt came to nothing. */
  #failure: unknown;

  constructor(given: RaftClientOptions) {
    const options = renameOptions('RaftClient', given, { door: 'proxy' });
    checkOptions('RaftClient', options, FIELDS);
    const { servers, transport, clock = systemClock, random } = options;
    const { channelName: name = CLIENT_CHANNEL, backoff, member, proxy } = options;
    const [first] = servers;
    if (first === undefined) throw new RangeError('RaftClient: name at least one server');
    if (proxy && !member)
      throw new TypeError("RaftClient: proxy requires member; pass this process's node as member");
    // Checked now, since it is used only when something has gone wrong.
    new Backoff(backoff);
    this.#options = options;
    this.#clock = clock;
    // So that `{ execute: client.propose }` works as it reads.
    this.propose = this.propose.bind(this);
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
   * Has `command` applied once and resolves with the machine's result. Tries until it succeeds:
   * pass a signal.
   * @throws {RaftError} `RAFT_SESSION_EXPIRED` when the group has forgotten this client meanwhile,
   * and may or may not have applied the command; `RAFT_REFUSED` when the machine cannot do it;
   * `RAFT_ANSWER_TOO_LARGE`; `RAFT_WRONG_IDENTITY` when a server belongs to another group;
   * `RAFT_CLOSED`.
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
          const text = 'the session expired while the outcome of the command was not known';
          throw new RaftError('RAFT_SESSION_EXPIRED', text);
        }
      } finally {
        session.settle(sequence);
      }
    }
  }

  /**
   * Has a member answer `query` from its machine, with everything that was answered before; or,
   * with `maxStalenessMs`, before that long ago. Tries until it succeeds: pass a signal.
   */
  async query(query: Uint8Array, options: QueryOptions = {}): Promise<Uint8Array> {
    argument('query: the query', query, bytes);
    const { signal, maxStalenessMs: givenMs = 0 } = checkOptions('query', options, QUERY);
    const maxStalenessMs = Math.min(Math.floor(givenMs), MAX_COUNT);
    const request: ClientRequest = { kind: 'query', query, maxStalenessMs };
    const { response } = await this.#retryUntilFinal(() => request, signal);
    if (response.kind !== 'result') throw new TypeError(`a query was answered ${response.kind}`);
    return response.result;
  }

  /** Rejects what is waiting. Idempotent. */
  close(): void {
    this.#closed.abort(new RaftError('RAFT_CLOSED', 'the client was closed'));
    this.#requests.close();
    this.#served?.close();
  }

  /** For all who wait for a session: no caller's signal ends it. */
  async #register(): Promise<ClientSession> {
    const { response } = await this.#retryUntilFinal(() => ({ kind: 'register' }), undefined);
    if (response.kind !== 'session') throw new TypeError(`registered as ${response.kind}`);
    return new ClientSession(response.session);
  }

  /** Asks until there is an answer that trying again would not change. */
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
          // A hint is worth an attempt at once.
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
    const { servers, member } = this.#options;
    // Members serve one another by themselves.
    const toServe = member ? '' : `, and ${servers.join(', ')} have to call serveClients`;
    const why = this.#failure === undefined ? 'no leader' : messageOf(this.#failure);
    this.#alerts.raise(
      'servers',
      `calls have waited for ${ALERT_AFTER_MS / 1_000} seconds: a majority of the group has to be ` +
        `up${toServe} (last: ${why})`,
    );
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
      // An error of the transport and not of the request: the next attempt would end the same way.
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

  /** Asks `leader` next, or another server than `asked`. Returns whether it is worth a try now. */
  #switchServer(asked: NodeId, leader: NodeId | undefined): boolean {
    // Another call may have found out more meanwhile.
    if (this.#server !== asked) return true;
    if (leader !== undefined && leader !== asked) {
      this.#server = leader;
      return true;
    }
    const { servers } = this.#options;
    this.#server = servers[(servers.indexOf(asked) + 1) % servers.length] ?? asked;
    return false;
  }
}

function refuseQuery(): never {
  throw new TypeError('members of this group answer no queries: each reads its own machine');
}

/** Two groups use the same names: which of them counts a person has to say. */
function otherGroup(server: NodeId): RaftError {
  const text =
    `'${server}' belongs to another group than the one that this client has used: one member went ` +
    'on alone, or an address is wrong; see which group counts, stop the other, and open a new client';
  return new RaftError('RAFT_WRONG_IDENTITY', text);
}

/** The reason itself, as callers expect; it learns what was waited for, unless it has a cause. */
function withCause(reason: unknown, server: NodeId, failure: unknown): unknown {
  if (!(reason instanceof Error) || reason.cause !== undefined) return reason;
  const text = `'${server}' has not answered: is it up, and does it serve clients?`;
  const value = new Error(text, { cause: failure });
  Reflect.defineProperty(reason, 'cause', { value, configurable: true, writable: true });
  return reason;
}
