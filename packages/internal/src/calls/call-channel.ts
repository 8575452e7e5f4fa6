/**
 * Calls between nodes, executed at most once. The calls that are made together share a message, and
 * so do their results, but each call completes independently.
 *
 *     caller                                    server
 *     ['hello', nonce, protocol, cluster]  ->
 *                                          <-   ['welcome', nonce, token] or ['refused', nonce, why]
 *     ['calls', token, [[id, ...], ...]]   ->
 *                                          <-   ['results', token, [[id, ...], ...]] or ['reset', token]
 *
 * A protocol with a handshake of its own issues the token from `sessions`, and passes it to `resume`.
 * `hello` and `refused` keep their layout in all versions.
 *
 * Invariant: a call is sent at most once, and never after it has failed. A failure says whether the
 * call was sent, because only then can it have had an effect.
 * Cost: one promise and one map entry per call, and one timer in all.
 */
import { DeadlineTimer, type TimerSource } from '../concurrency/deadline-timer.ts';
import { offAbort, onAbort } from '../concurrency/on-abort.ts';
import { type Session, Sessions } from './sessions.ts';
import { list, natural, positive, type Shape, tagged, text } from './shapes.ts';

type Numbered = readonly [id: number, ...unknown[]];

export type CallMessage<Call, Result> =
  | ['hello', nonce: number, protocol: number, cluster: string]
  | ['refused', nonce: number, reason: string]
  | ['welcome', nonce: number, token: number]
  | ['calls', token: number, Call[]]
  | ['results', token: number, Result[]]
  | ['reset', token: number];

export function callDecoder<Call, Result>(
  call: Shape,
  result: Shape,
): (plain: unknown) => CallMessage<Call, Result> {
  return tagged('call message', {
    hello: [natural, natural, text],
    refused: [natural, text],
    welcome: [natural, positive],
    calls: [positive, list(call)],
    results: [positive, list(result)],
    reset: [positive],
  });
}

/** Why a call has no result. The codes are those of `TransportError`. */
export interface CallFailure {
  readonly code:
    | `REQUEST_${'UNREACHABLE' | 'SATURATED' | 'REFUSED' | 'TIMED_OUT' | 'INTERRUPTED'}`
    | `TRANSPORT_${'MESSAGE_TOO_LARGE' | 'CLOSED'}`;
  readonly message: string;
  readonly wasSent: boolean;
}

/** The subset of `Channel` and `Transport` in `@ds/transport`, which this package cannot import. */
interface Channel<M> {
  send(to: string, message: M): 'queued' | 'saturated' | 'unreachable';
  onMessage(handle: (from: string, message: M) => void): unknown;
  onDrain(listener: (peer: string) => void): unknown;
  close(): void;
  isClosed(): boolean;
}

interface Transport {
  readonly self: string;
  readonly maxMessageBytes: number;
  channel<M>(name: string, decode: (plain: unknown) => M): Channel<M>;
  onPeer(listener: (event: { kind: 'up' | 'down'; peer: string }) => void): () => void;
  flush?(): void;
}

export interface CallChannelOptions<Call, Result> {
  readonly transport: Transport;
  readonly name: string;
  readonly clock: TimerSource;
  readonly random: () => number;
  readonly decode: (plain: unknown) => CallMessage<Call, Result>;
  readonly measure: (plain: unknown) => number;
  /** The size of a message that several calls or results share. @default the transport's limit */
  readonly maxSharedBytes?: number;
  /** Must be equal on both sides. Without it, the protocol has its own handshake. */
  readonly identity?: { readonly protocol: number; readonly cluster: string };
  readonly client?: {
    /** The calls in progress to one server. */
    readonly maxPending: number;
    /** The interval at which a handshake is repeated. An idle channel holds a timer this long. */
    readonly tickMs: number;
    errorOf(failure: CallFailure, call: Call): unknown;
  };
  readonly server?: {
    /** Must not reject. */
    serve(from: string, call: Call): Promise<Result>;
    /** A short result in place of one that cannot be sent, or (no `error`) that the caller is too slow for. */
    substitute(call: Call, error?: unknown): Result;
  };
}

interface Sized<Wire> {
  readonly wire: Wire;
  readonly bytes: number;
}

interface Pending<Call, Result> extends Sized<Call> {
  readonly deadline: number;
  readonly signal: AbortSignal | undefined;
  readonly resolve: (result: Result) => void;
  readonly reject: (error: unknown) => void;
  abort: (() => void) | undefined;
  wasSent: boolean;
}

/** This node's session with a server. */
interface Outbound<Call, Result> {
  readonly nonce: number;
  token: number;
  greetedAt: number;
  readonly pending: Map<number, Pending<Call, Result>>;
  /** May include calls that have failed since. */
  unsent: Pending<Call, Result>[];
}

/** The results that wait to be sent to a caller. */
interface Held<Result> {
  readonly session: Session;
  readonly results: Sized<Result>[];
  bytes: number;
}

const HEADER_BYTES = 64;
const MAX_HELD_BYTES = 32 * 2 ** 20;

export class CallChannel<Call extends Numbered, Result extends Numbered> {
  readonly sessions: Sessions;
  /** The bytes that a call or result may have. */
  readonly room: number;
  readonly #sharedRoom: number;
  readonly #options: CallChannelOptions<Call, Result>;
  readonly #channel: Channel<CallMessage<Call, Result>>;
  readonly #outbound = new Map<string, Outbound<Call, Result>>();
  readonly #held = new Map<string, Held<Result>>();
  readonly #timer: DeadlineTimer;
  readonly #unsubscribe: () => void;
  /** The calls that are being served. */
  #serving = 0;
  #isFlushing = false;
  #isClosed = false;

  constructor(options: CallChannelOptions<Call, Result>) {
    const { transport, name, clock, random, decode } = options;
    this.#options = options;
    this.sessions = new Sessions(random);
    this.room = transport.maxMessageBytes - HEADER_BYTES;
    this.#sharedRoom = Math.min(this.room, (options.maxSharedBytes ?? Infinity) - HEADER_BYTES);
    this.#timer = new DeadlineTimer(clock, (now) => this.#expire(now), 'replies');
    this.#channel = transport.channel(name, decode);
    this.#channel.onMessage((from, message) => this.#receive(from, message));
    this.#channel.onDrain(() => this.#schedule());
    this.#unsubscribe = transport.onPeer(({ kind, peer }) => {
      if (kind !== 'down') return;
      this.sessions.delete(peer);
      this.#held.delete(peer);
      this.#drop(peer, 'disconnected');
    });
  }

  get pending(): number {
    return [...this.#outbound.values()].reduce((sum, { pending }) => sum + pending.size, 0);
  }

  /** Makes further calls to `to` use the session of `token`. */
  resume(to: string, token: number): void {
    if (this.#outbound.get(to)?.token === token) return;
    this.#drop(to, 'has restarted');
    this.#session(to).token = token;
  }

  /**
   * `wire` starts with an id that grows with each call, and must not be modified afterwards. `deadline` is in monotonic
   * time. An abort rejects with its reason, whether or not the call was sent.
   */
  call(to: string, wire: Call, deadline: number, signal?: AbortSignal): Promise<Result> {
    return new Promise((resolve, reject) => {
      const { measure, client } = this.#options;
      signal?.throwIfAborted();
      if (this.#isClosed) throw this.#unsent('TRANSPORT_CLOSED', 'the channel is closed', wire);
      const session = this.#session(to);
      if (session.pending.size >= client!.maxPending) {
        const message = `${client!.maxPending} calls to ${to} are in progress`;
        throw this.#unsent('REQUEST_SATURATED', message, wire);
      }
      const bytes = measure(wire);
      if (bytes > this.room) {
        throw this.#unsent('TRANSPORT_MESSAGE_TOO_LARGE', this.#excess('call', bytes), wire);
      }
      const abort = signal && (() => this.#take(session, wire[0])?.reject(signal.reason));
      const pending = { wire, bytes, deadline, signal, resolve, reject, abort, wasSent: false };
      if (abort) onAbort(signal, abort);
      session.pending.set(wire[0], pending);
      session.unsent.push(pending);
      this.#schedule();
    });
  }

  /** Sends the results that are ready, and fails the calls in progress. */
  close(): void {
    if (this.#isClosed) return;
    for (const [to, held] of this.#held) this.#sendResults(to, held);
    this.#isClosed = true;
    this.#unsubscribe();
    this.#channel.close();
    this.#timer.cancel();
    this.sessions.clear();
    this.#held.clear();
    for (const peer of this.#outbound.keys()) this.#drop(peer, 'had not answered at close');
  }

  #session(to: string): Outbound<Call, Result> {
    let session = this.#outbound.get(to);
    if (session === undefined) {
      const nonce = 1 + Math.floor(this.#options.random() * 2 ** 48);
      session = { nonce, token: 0, greetedAt: -Infinity, pending: new Map(), unsent: [] };
      this.#outbound.set(to, session);
    }
    return session;
  }

  #take(session: Outbound<Call, Result>, id: number): Pending<Call, Result> | undefined {
    const pending = session.pending.get(id);
    session.pending.delete(id);
    if (pending?.abort) offAbort(pending.signal, pending.abort);
    return pending;
  }

  #unsent(code: CallFailure['code'], message: string, wire: Call): unknown {
    return this.#options.client!.errorOf({ code, message, wasSent: false }, wire);
  }

  #fail(session: Outbound<Call, Result>, id: number, why: CallFailure['code'], message: string) {
    const { wire, wasSent, reject } = this.#take(session, id)!;
    const code = wasSent || why === 'REQUEST_REFUSED' ? why : 'REQUEST_UNREACHABLE';
    const failure = { code: this.#isClosed ? 'TRANSPORT_CLOSED' : code, message, wasSent } as const;
    reject(this.#options.client!.errorOf(failure, wire));
  }

  #drop(to: string, what: string): void {
    const session = this.#outbound.get(to);
    if (session === undefined) return;
    this.#outbound.delete(to);
    for (const id of session.pending.keys()) {
      this.#fail(session, id, 'REQUEST_INTERRUPTED', `${to} ${what}`);
    }
  }

  /** Expires calls and repeats handshakes. */
  #expire(now: number): number {
    let next = Number.POSITIVE_INFINITY;
    for (const [to, session] of this.#outbound) {
      for (const [id, { deadline }] of session.pending) {
        if (deadline > now) next = Math.min(next, deadline, now + this.#options.client!.tickMs);
        else this.#fail(session, id, 'REQUEST_TIMED_OUT', `${to} did not answer in time`);
      }
    }
    this.#flush();
    return this.#isClosed ? Number.POSITIVE_INFINITY : next;
  }

  /** A microtask suffices: the transport joins the messages of a tick into one write. */
  #schedule(): void {
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    void Promise.resolve().then(this.#flush);
  }

  readonly #flush = (): void => {
    this.#isFlushing = false;
    const hasResults = this.#held.size > 0;
    for (const [to, held] of this.#held) this.#sendResults(to, held);
    for (const [to, session] of this.#outbound) {
      if (session.unsent.length > 0) this.#sendCalls(to, session);
    }
    // No further result can join these, so they need not wait for the end of the tick.
    if (hasResults && this.#serving === 0) this.#options.transport.flush?.();
  };

  #send(to: string, message: CallMessage<Call, Result>): ReturnType<Channel<unknown>['send']> {
    try {
      const result = this.#channel.send(to, message);
      if (result !== 'unreachable' || !this.#channel.isClosed()) return result;
    } catch (error) {
      if (Object(error).code !== 'TRANSPORT_CLOSED') throw error;
    }
    this.#held.clear();
    this.close();
    return 'unreachable';
  }

  #sendCalls(to: string, session: Outbound<Call, Result>): void {
    const { clock, identity, client } = this.#options;
    const now = clock.monotonic();
    const unsent = session.unsent.filter(({ wire }) => session.pending.has(wire[0]));
    session.unsent = unsent;
    let wakeAt = now + client!.tickMs;
    for (const { deadline } of unsent) wakeAt = Math.min(wakeAt, deadline);
    this.#timer.set(wakeAt);
    let outcome = 'queued';
    if (session.token === 0 && unsent.length > 0 && now - session.greetedAt >= client!.tickMs) {
      session.greetedAt = now;
      outcome = this.#send(to, ['hello', session.nonce, identity!.protocol, identity!.cluster]);
    }
    while (session.token !== 0 && unsent.length > 0 && outcome === 'queued') {
      const calls = fitting(unsent, this.#sharedRoom);
      outcome = this.#send(to, ['calls', session.token, calls]);
      if (outcome !== 'queued') break;
      for (const pending of unsent.splice(0, calls.length)) pending.wasSent = true;
    }
    if (outcome === 'unreachable') this.#drop(to, 'is unreachable');
  }

  #sendResults(to: string, held: Held<Result>): void {
    while (held.results.length > 0) {
      const results = fitting(held.results, this.#sharedRoom);
      if (this.#send(to, ['results', held.session.token, results]) === 'saturated') return;
      for (const { bytes } of held.results.splice(0, results.length)) held.bytes -= bytes;
    }
    this.#held.delete(to);
  }

  #receive(from: string, message: CallMessage<Call, Result>): void {
    const session = this.#outbound.get(from);
    if (message[0] === 'calls') {
      const inbound = this.sessions.find(from, message[1]);
      if (inbound === undefined) this.#send(from, ['reset', message[1]]);
      else for (const call of message[2]) this.#serve(from, inbound, call);
    } else if (message[0] === 'results' && session?.token === message[1]) {
      for (const result of message[2]) this.#take(session, result[0])?.resolve(result);
    } else if (message[0] === 'reset' && session?.token === message[1]) {
      this.#drop(from, 'has restarted');
    } else if (message[0] === 'hello' && this.#options.identity) {
      this.#send(from, this.#greet(from, message[1], message[2], message[3]));
    } else if (message[0] === 'welcome' && session?.nonce === message[1] && session.token === 0) {
      session.token = message[2];
      this.#schedule();
    } else if (message[0] === 'refused' && session?.nonce === message[1] && session.token === 0) {
      for (const id of session.pending.keys())
        this.#fail(session, id, 'REQUEST_REFUSED', message[2]);
    }
  }

  #greet(
    from: string,
    nonce: number,
    protocol: number,
    cluster: string,
  ): CallMessage<Call, Result> {
    const { transport, identity } = this.#options;
    if (protocol === identity!.protocol && cluster === identity!.cluster) {
      return ['welcome', nonce, this.sessions.open(from, nonce).token];
    }
    const reason =
      `${transport.self} runs protocol ${identity!.protocol} in cluster ${identity!.cluster}, but ${from} runs ` +
      `protocol ${protocol} in cluster ${cluster.slice(0, 128).toWellFormed()}; align their settings`;
    return ['refused', nonce, reason];
  }

  #serve(from: string, session: Session, call: Call): void {
    const { server, measure } = this.#options;
    if (!session.window.admit(call[0]) || server === undefined) return;
    this.#serving += 1;
    void server.serve(from, call).then((result) => {
      this.#serving -= 1;
      if (this.sessions.get(from) !== session) return;
      let held = this.#held.get(from);
      if (held?.session !== session)
        this.#held.set(from, (held = { session, results: [], bytes: 0 }));
      // A caller that does not read even the substitutes lets its calls time out.
      if (held.bytes > 2 * MAX_HELD_BYTES) return;
      let wire = held.bytes > MAX_HELD_BYTES ? server.substitute(call) : result;
      let bytes: number;
      try {
        bytes = measure(wire);
        if (bytes > this.room) throw new RangeError(this.#excess('result', bytes));
      } catch (error) {
        wire = server.substitute(call, error);
        bytes = measure(wire);
      }
      held.results.push({ wire, bytes });
      held.bytes += bytes;
      this.#schedule();
    });
  }

  #excess(what: string, bytes: number): string {
    return `the ${what} has ${bytes} bytes, but ${this.room} fit in a message; split it or raise maxMessageBytes`;
  }
}

/** The longest prefix of `items` within `room` bytes, and at least the first item. */
export function fitting<Wire>(items: readonly Sized<Wire>[], room: number): Wire[] {
  const taken: Wire[] = [];
  let total = 0;
  for (const { wire, bytes } of items) {
    total += bytes;
    if (total > room && taken.length > 0) break;
    taken.push(wire);
  }
  return taken;
}
