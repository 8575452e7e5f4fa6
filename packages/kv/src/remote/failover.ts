/**
 * Sends a client's calls to one server, and moves on to the next when that fails.
 *
 * A server must answer a hello before it gets a call. An unresponsive server is thus skipped before
 * a write is sent to it, which would leave the write's outcome unknown.
 *
 * If the server supports it, several reads and writes share one message (a frame of `CallChannel`).
 * Traced calls and the rarer kinds of request are sent one by one, through `Requests`.
 *
 * Invariant: a write is sent again only if the previous attempt is known to have had no effect.
 * Cost: one round trip per call, plus one per connection.
 */

import { type Clock, sleep } from '@ds/clock';
import { backoffMs, eitherSignal, isTracing, jitterMs, orAborted } from '@ds/internal';
import type { CallChannel } from '@ds/internal/calls';
import { type NodeId, type Requests, type Transport, TransportError } from '@ds/transport';
import { Bookmark } from '../bookmark.ts';
import { failedOver } from '../diagnostics.ts';
import { KvError } from '../errors.ts';
import type { KvHealth } from '../kv.ts';
import { hasReference, resolveReferences } from './large-entries.ts';
import { messageBytesOf, openFrames, openRequests, randomId } from './options.ts';
import {
  decodeError,
  decodeHealth,
  decodeWelcome,
  type FramedCall,
  type FramedResult,
  HEALTH,
  HELLO,
  PIECE,
  PROTOCOL_VERSION,
  type Request,
  type Response,
  type UnwrappedRequest,
  type Welcome,
  type Wrapper,
} from './protocol.ts';

export interface FailoverOptions {
  readonly transport: Transport;
  readonly name: string;
  readonly clock: Clock;
  readonly random: () => number;
  readonly timeoutMs: number;
  readonly servers: () => readonly NodeId[];
  /** Throws `KV_REJECTED` for a server that must not be used. */
  readonly verify: (server: NodeId, welcome: Welcome) => void;
}

export interface RemoteCall<T> {
  readonly isWrite: boolean;
  readonly signal: AbortSignal | undefined;
  readonly bookmark: Bookmark | undefined;
  /** The text of `bookmark` in the request. Set for reads and writes, which may be framed. */
  readonly sentBookmark?: string | null;
  /** Tells a served router who is calling. */
  readonly wrapper?: Wrapper | undefined;
  /** Called once per attempt. */
  request(session: string, sequence: number): UnwrappedRequest;
  decode(body: unknown, server: NodeId): T;
}

const MAX_HELLO_MS = 2_000;
const MAX_BACKOFF_MS = 250;
const MAX_PENDING = 4_096;
/** Store errors after which another server may succeed. The call had no effect. */
const SERVER_FAULTS: ReadonlySet<string> = new Set(['KV_UNAVAILABLE', 'KV_FAILED', 'KV_CORRUPT']);
const NOT_EXECUTED: ReadonlySet<string> = new Set([
  'REQUEST_UNREACHABLE',
  'REQUEST_SATURATED',
  'REQUEST_REFUSED',
]);

export class Failover {
  readonly #options: FailoverOptions;
  readonly #requests: Requests<Request, Response>;
  readonly #frames: CallChannel<FramedCall, FramedResult> | undefined;
  readonly #client: string;
  readonly #welcomes = new Map<NodeId, Welcome>();
  readonly #hellos = new Map<NodeId, Promise<Welcome>>();
  readonly #closing = new AbortController();
  readonly #unsubscribe: () => void;
  #server: NodeId;
  #preferred: NodeId | undefined;
  #sequence = 0;
  #failovers = 0;

  constructor(options: FailoverOptions) {
    const { transport, name, clock, random, servers } = options;
    this.#options = options;
    this.#client = randomId(random);
    this.#server = this.#preferred = servers()[0]!;
    const endpoint = { transport, name, clock, random };
    this.#requests = openRequests(endpoint);
    this.#frames = openFrames({
      ...endpoint,
      client: {
        maxPending: MAX_PENDING,
        tickMs: 100,
        errorOf: ({ code, message }) => new TransportError(code, message),
      },
    });
    this.#unsubscribe = transport.onPeer(({ peer }) => this.#welcomes.delete(peer));
  }

  status(): { server: NodeId; failovers: number; pending: number } {
    const pending = this.#requests.status().pending + (this.#frames?.pending ?? 0);
    return { server: this.#server, failovers: this.#failovers, pending };
  }

  /** Resolves with the welcome of the first server that answers. */
  connect(signal: AbortSignal | undefined): Promise<Welcome> {
    return this.#retry(signal, async (_server, welcome) => welcome);
  }

  call<T>(call: RemoteCall<T>): Promise<T> {
    return this.#retry(call.signal, (server, welcome, leftMs) => {
      // A read gets only a share of the timeout, which leaves time to try other servers. A write
      // cannot be repeated once it is sent, so it may use all the time that is left.
      const { timeoutMs, servers } = this.#options;
      const shareMs = call.isWrite ? leftMs : timeoutMs / Math.min(servers().length, 3);
      return this.send(server, call, Math.min(leftMs, shareMs), welcome);
    });
  }

  health(signal: AbortSignal | undefined): Promise<KvHealth> {
    const call: RemoteCall<KvHealth> = {
      isWrite: false,
      signal,
      bookmark: undefined,
      request: () => [HEALTH],
      decode: decodeHealth,
    };
    return this.#retry(signal, (server, _welcome, leftMs) => this.send(server, call, leftMs));
  }

  /** One attempt. Transport errors that allow a retry are thrown unchanged. */
  async send<T>(
    server: NodeId,
    call: RemoteCall<T>,
    timeoutMs: number,
    welcome?: Welcome,
  ): Promise<T> {
    const { isWrite, signal, bookmark } = call;
    signal?.throwIfAborted();
    let response: Response | null;
    try {
      const id = ++this.#sequence;
      const frames = welcome?.hasFrames && call.sentBookmark !== undefined && this.#frames;
      if (frames && !isTracing()) {
        frames.resume(server, Number(welcome.session));
        const deadline = this.#options.clock.monotonic() + timeoutMs;
        response = (
          await frames.call(server, [id, requestOf(call, '', 0, welcome)], deadline, signal)
        )[1];
      } else {
        const options = signal === undefined ? { timeoutMs } : { timeoutMs, signal };
        const request = requestOf(call, welcome?.session ?? '', id, welcome);
        response = await this.#requests.request(server, request, options);
      }
      if (response === null) {
        throw new TransportError(
          'REQUEST_INTERRUPTED',
          'the client reads its responses too slowly',
        );
      }
    } catch (error) {
      throw this.#explain(server, call, error);
    }
    if (!response[0]) throw decodeError(response[1], isWrite ? 'KV_UNCERTAIN' : 'KV_UNAVAILABLE');
    let [, body, text] = response;
    if (!isWrite && hasReference(body))
      body = await this.#fetchLarge(server, body, signal, timeoutMs);
    try {
      const result = call.decode(body, server);
      if (bookmark && text !== null) supersede(bookmark, call.sentBookmark, text);
      return result;
    } catch (error) {
      throw this.#explain(server, call, error);
    }
  }

  /** Moves on from `server`, to `hint` if that is a known server. */
  skip(server: NodeId, hint?: NodeId): void {
    this.#welcomes.delete(server);
    // A concurrent call may have moved on already.
    if (this.#server !== server) return;
    const servers = this.#options.servers();
    const isHinted = hint !== undefined && hint !== server && servers.includes(hint);
    const next = isHinted ? hint : servers[(servers.indexOf(server) + 1) % servers.length];
    this.#moveTo(next ?? server);
  }

  /** Waits for an exponentially growing time with jitter. */
  backOff(
    round: number,
    signal: AbortSignal | undefined,
    maxMs: number = MAX_BACKOFF_MS,
  ): Promise<void> {
    const { clock, random } = this.#options;
    const delayMs = jitterMs(backoffMs(round, 10, MAX_BACKOFF_MS), random);
    return sleep(clock, Math.min(delayMs, maxMs), eitherSignal(signal, this.#closing.signal));
  }

  close(): void {
    this.#closing.abort(new KvError('KV_CLOSED', 'the client was closed'));
    this.#unsubscribe();
    this.#requests.close();
    this.#frames?.close();
  }

  #moveTo(to: NodeId): void {
    const from = this.#server;
    if (to === from) return;
    this.#server = to;
    this.#failovers += 1;
    if (!failedOver.hasSubscribers) return;
    failedOver.publish({ client: this.#options.transport.self, from, to });
  }

  /** Follows a change of the first server, such as a new leader, once it is connected. */
  #followPreference(): void {
    const first = this.#options.servers()[0];
    if (first === this.#preferred || first === undefined) return;
    if (![...this.#options.transport.peers()].includes(first)) return;
    this.#preferred = first;
    this.#moveTo(first);
  }

  async #retry<T>(
    signal: AbortSignal | undefined,
    attempt: (server: NodeId, welcome: Welcome, leftMs: number) => Promise<T>,
  ): Promise<T> {
    const { clock, timeoutMs, servers } = this.#options;
    this.#followPreference();
    let startMs = clock.monotonic();
    const deadlineMs = startMs + timeoutMs;
    /** Servers whose store has failed this call. Each has already waited for its own timeout. */
    let failed: Set<NodeId> | undefined;
    let storeError: KvError | undefined;
    for (let attempts = 1; ; attempts += 1) {
      const server = this.#server;
      let isGreeted = false;
      let cause: unknown = storeError;
      try {
        if (!failed?.has(server)) {
          let welcome = this.#welcomes.get(server);
          if (welcome === undefined) {
            welcome = await orAborted(this.#hello(server), signal);
            startMs = clock.monotonic();
          }
          isGreeted = true;
          if (startMs < deadlineMs) return await attempt(server, welcome, deadlineMs - startMs);
        }
        this.skip(server);
      } catch (error) {
        if (signal?.aborted) throw error;
        cause = error;
        if (error instanceof KvError) {
          const isFault = SERVER_FAULTS.has(error.code) || !isGreeted;
          if (isFault || error.code === 'KV_UNCERTAIN') this.skip(server, error.leaderHint);
          if (!isFault || error.code === 'KV_CLOSED') throw error;
          storeError = error;
          failed = (failed ?? new Set()).add(server);
          // Another attempt as long as this one would time out, and leave the outcome unknown.
          const isLate = clock.monotonic() - startMs >= deadlineMs - clock.monotonic();
          if (isLate || servers().every((each) => failed?.has(each))) throw error;
        } else if (!(error instanceof TransportError)) {
          throw error;
        } else if (error.code !== 'REQUEST_SATURATED') {
          this.skip(server);
        }
      }
      const rounds = attempts / servers().length;
      const leftMs = deadlineMs - clock.monotonic();
      if (Number.isInteger(rounds) && leftMs > 0) await this.backOff(rounds, signal, leftMs);
      startMs = clock.monotonic();
      if (startMs >= deadlineMs) throw storeError ?? this.#unavailable(cause);
    }
  }

  /** `timeoutMs` applies to each piece, so a large entry can cross a slow link. */
  #fetchLarge(
    server: NodeId,
    body: unknown,
    signal: AbortSignal | undefined,
    timeoutMs: number,
  ): Promise<unknown> {
    const messageBytes = messageBytesOf('connectKv', this.#options.transport);
    return resolveReferences(body, (id, offset) => {
      const piece: RemoteCall<unknown> = {
        isWrite: false,
        signal,
        bookmark: undefined,
        request: () => [PIECE, id, offset, messageBytes],
        decode: (bytes) => bytes,
      };
      return this.send(server, piece, timeoutMs);
    });
  }

  /** Concurrent calls share one hello. */
  #hello(server: NodeId): Promise<Welcome> {
    const known = this.#hellos.get(server);
    if (known !== undefined) return known;
    const { timeoutMs, servers, verify } = this.#options;
    const call: RemoteCall<Welcome> = {
      isWrite: false,
      signal: undefined,
      bookmark: undefined,
      request: () => [HELLO, PROTOCOL_VERSION, this.#client],
      decode: decodeWelcome,
    };
    const helloMs = Math.min(MAX_HELLO_MS, timeoutMs / (servers().length + 1));
    const hello = this.send(server, call, helloMs)
      .then((welcome) => {
        verify(server, welcome);
        this.#welcomes.set(server, welcome);
        return welcome;
      })
      .finally(() => this.#hellos.delete(server));
    this.#hellos.set(server, hello);
    return hello;
  }

  /** Classifies a failure to get a valid response. */
  #explain(server: NodeId, { isWrite, signal }: RemoteCall<unknown>, cause: unknown): unknown {
    const code = cause instanceof TransportError ? cause.code : '';
    if (code === 'TRANSPORT_MESSAGE_TOO_LARGE') {
      const message =
        'the call, with its conditions and fences, does not fit in one message; split it, or ' +
        'raise the maxMessageBytes of the transport';
      return new KvError('KV_TOO_LARGE', message, { cause });
    }
    if (NOT_EXECUTED.has(code)) return cause;
    const why = cause instanceof Error ? cause.message : String(cause);
    if (isWrite) {
      const message = `the write sent to '${server}' may have been applied: ${why}; read before retrying`;
      return new KvError('KV_UNCERTAIN', message, { cause });
    }
    if (signal?.aborted) return signal.reason;
    if (code === 'TRANSPORT_CLOSED') {
      return new KvError('KV_CLOSED', 'the client or its transport was closed', { cause });
    }
    if (code === 'REQUEST_TIMED_OUT' || code === 'REQUEST_INTERRUPTED') return cause;
    return new KvError('KV_CORRUPT', `'${server}' sent an invalid response: ${why}`, { cause });
  }

  #unavailable(cause: unknown): KvError {
    const { servers, timeoutMs, name } = this.#options;
    const why = cause instanceof Error ? ` (${cause.message})` : '';
    const message =
      `none of the servers ${servers().join(', ')} answered within ${timeoutMs} ms${why}; ` +
      `check that they are reachable and call serveKv with the name '${name}'`;
    return new KvError('KV_UNAVAILABLE', message, { cause });
  }
}

function requestOf(
  call: RemoteCall<unknown>,
  session: string,
  sequence: number,
  welcome: Welcome | undefined,
): Request {
  const request = call.request(session, sequence);
  return call.wrapper && welcome?.hidesIntents ? [call.wrapper, request] : request;
}

/**
 * Updates the caller's bookmark from the one in the server's response. The server's implies
 * everything in the one that was sent, so sources that it has dropped are dropped here too.
 */
function supersede(bookmark: Bookmark, sentText: string | null | undefined, text: string): void {
  const received = new Bookmark(text);
  const { store } = received;
  // Most stores have one source, and never drop it.
  const mayDrop =
    store !== undefined &&
    [...bookmark.positions(store).keys()].some((source) => !received.positions(store).has(source));
  if (mayDrop && sentText) {
    for (const [source, at] of new Bookmark(sentText).positions(store))
      bookmark.forget(store, source, at);
  }
  bookmark.merge(received);
}
