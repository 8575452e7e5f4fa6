/**
 * The asking half of {@link Requests}: what waits for an answer, and for a connection before that.
 *
 * Invariants: each request settles once, by the node that was asked; what waits to be sent was
 * copied, so that the caller may change it.
 */

import type { Clock } from '@ds/clock';
import {
  checkOptions,
  DeadlineTimer,
  type Fields,
  flag,
  offAbort,
  onAbort,
  positive,
  required,
  signal as signalKind,
  unknownKey,
} from '@ds/internal';
import { TransportError } from './errors.ts';
import { CANCEL, type FailureFrame, type Frame, failureOf, REQUEST } from './request-frames.ts';
import type { NodeId, SendResult } from './transport.ts';
import { copyPlain } from './transport.ts';

export interface RequestOptions {
  /** How long to wait for the answer, in ms. The peer is told, and gives up then too. */
  readonly timeoutMs: number;
  /** Gives up early: the promise rejects with the signal's reason, and the peer is told. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Waits for a peer that is not connected, or has no room, as long as `timeoutMs` allows. Without
   * it such a request fails at once. Those that wait for a peer are sent in their order.
   * @default false
   */
  readonly wait?: boolean | undefined;
}

const FIELDS: Fields<RequestOptions> = {
  timeoutMs: required(positive),
  signal: signalKind,
  wait: flag,
};
const KEYS = { timeoutMs: true, signal: true, wait: true } as const;

export interface AskingOptions {
  /** What others call these requests. */
  readonly name: string;
  readonly clock: Clock;
  readonly maxPending: number;
  /** Begins every id; different after each start. */
  readonly session: string;
  readonly send: (to: NodeId, frame: Frame) => SendResult;
  readonly problemWith: (peer: NodeId) => Error | undefined;
}

type NotSent = Exclude<SendResult, 'queued'>;

interface Pending {
  readonly to: NodeId;
  /** The request, and why it could not be sent yet; undefined after it was sent. */
  unsent: { readonly body: unknown; readonly because: NotSent } | undefined;
  readonly deadline: number;
  readonly timeoutMs: number;
  readonly resolve: (body: unknown) => void;
  readonly reject: (reason: unknown) => void;
}

export class Asking {
  readonly #options: AskingOptions;
  readonly #pending = new Map<string, Pending>();
  /** Those of `#pending` that wait to be sent. */
  readonly #unsent = new Set<string>();
  /** Connected peers that have answered once. */
  readonly #heard = new Set<NodeId>();
  readonly #timer: DeadlineTimer;
  #sequence = 0;

  constructor(options: AskingOptions) {
    this.#options = options;
    this.#timer = new DeadlineTimer(options.clock, (now) => this.#expire(now));
  }

  get size(): number {
    return this.#pending.size;
  }

  /** Resolves with what `decode` makes of the answer; see {@link Requests.request}. */
  ask<T>(
    to: NodeId,
    body: unknown,
    options: RequestOptions,
    decode: (plain: unknown) => T,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      if (!isPlainlyRight(options)) checkOptions('request', options, FIELDS);
      const { timeoutMs, signal, wait = false } = options;
      signal?.throwIfAborted();
      const { maxPending, session, send, clock } = this.#options;
      if (this.#pending.size >= maxPending) {
        throw new TransportError('REQUEST_SATURATED', `${maxPending} requests are waiting already`);
      }
      const id = `${session}.${(this.#sequence++).toString(36)}`;
      // Those that wait go in their order: a short one would still find room before a long one.
      const before = wait ? this.#waitingFor(to) : undefined;
      const sent = before ?? send(to, [REQUEST, id, timeoutMs, body]);
      if (sent !== 'queued' && !wait) throw this.#notSent(to, sent);
      const giveUp = (): void => {
        const unsent = this.#unsent.has(id);
        this.#forget(id);
        if (!unsent) this.#sendQuietly(to, [CANCEL, id]);
        reject(explained(signal?.reason, this.#options.problemWith(to)));
      };
      onAbort(signal, giveUp);
      const settled = (): void => offAbort(signal, giveUp);
      const deadline = clock.monotonic() + timeoutMs;
      this.#pending.set(id, {
        to,
        unsent: sent === 'queued' ? undefined : { body: copyPlain(body), because: sent },
        deadline,
        timeoutMs,
        resolve: (answer) => {
          settled();
          resolve(decode(answer));
        },
        reject: (reason) => {
          settled();
          reject(reason);
        },
      });
      if (sent !== 'queued') this.#unsent.add(id);
      this.#timer.set(deadline);
    });
  }

  answered(from: NodeId, id: string, body: unknown): void {
    const pending = this.#take(from, id);
    try {
      pending?.resolve(body);
    } catch (cause) {
      const text = `the answer of '${from}' is malformed`;
      pending?.reject(new TransportError('REQUEST_FAILED', text, { cause }));
    }
  }

  failed(from: NodeId, frame: FailureFrame): void {
    this.#take(from, frame[1])?.reject(failureOf(from, frame));
  }

  /** Sends what waited for `peer`, as far as there is room. */
  peerReady(peer: NodeId): void {
    for (const id of this.#unsent) {
      const pending = this.#pending.get(id);
      if (pending?.unsent === undefined || pending.to !== peer) continue;
      const { body } = pending.unsent;
      const leftMs = Math.max(1, pending.deadline - this.#options.clock.monotonic());
      let sent: SendResult;
      try {
        sent = this.#sendQuietly(peer, [REQUEST, id, leftMs, body]);
      } catch (error) {
        // Too long, which nobody could say while others waited before it.
        this.#forget(id);
        pending.reject(error);
        continue;
      }
      pending.unsent = sent === 'queued' ? undefined : { body, because: sent };
      if (sent !== 'queued') return;
      this.#unsent.delete(id);
    }
  }

  /** Why the first request that waits for `peer` was not sent, if there is one. */
  #waitingFor(peer: NodeId): NotSent | undefined {
    for (const id of this.#unsent) {
      const pending = this.#pending.get(id);
      if (pending?.to === peer) return pending.unsent?.because;
    }
    return undefined;
  }

  peerDown(peer: NodeId): void {
    this.#heard.delete(peer);
    const cause = this.#options.problemWith(peer);
    for (const [id, { to, unsent, reject }] of this.#pending) {
      if (to !== peer || unsent !== undefined) continue;
      this.#forget(id);
      const text = `the connection to '${peer}' was lost before it answered`;
      reject(new TransportError('REQUEST_INTERRUPTED', text, { cause }));
    }
  }

  close(reason: TransportError): void {
    this.#timer.cancel();
    for (const pending of this.#pending.values()) pending.reject(reason);
    this.#pending.clear();
    this.#unsent.clear();
  }

  /** Only the node that was asked may answer; late and doubled answers find nothing. */
  #take(from: NodeId, id: string): Pending | undefined {
    const pending = this.#pending.get(id);
    if (pending?.to !== from) return undefined;
    this.#heard.add(from);
    this.#forget(id);
    return pending;
  }

  #forget(id: string): void {
    this.#pending.delete(id);
    this.#unsent.delete(id);
    if (this.#pending.size === 0) this.#timer.cancel();
  }

  #expire(now: number): number {
    let next = Number.POSITIVE_INFINITY;
    for (const [id, { to, deadline, timeoutMs, unsent, reject }] of this.#pending) {
      if (deadline > now) {
        next = Math.min(next, deadline);
        continue;
      }
      this.#forget(id);
      reject(unsent ? this.#notSent(to, unsent.because) : this.#unanswered(to, timeoutMs));
    }
    return next;
  }

  /**
   * For frames whose result nobody waits for. If the transport is closed, they count as
   * unreachable.
   */
  #sendQuietly(to: NodeId, frame: Frame): SendResult {
    try {
      return this.#options.send(to, frame);
    } catch (error) {
      if (error instanceof TransportError && error.code === 'TRANSPORT_CLOSED') {
        return 'unreachable';
      }
      throw error;
    }
  }

  #notSent(to: NodeId, result: NotSent): TransportError {
    if (result === 'saturated') {
      const text = `the connection to '${to}' has no room; try again later`;
      return new TransportError('REQUEST_SATURATED', text);
    }
    const cause = this.#options.problemWith(to);
    const text = cause?.message ?? `'${to}' is not connected`;
    return new TransportError('REQUEST_UNREACHABLE', text, { cause });
  }

  #unanswered(to: NodeId, timeoutMs: number): TransportError {
    const { name } = this.#options;
    // The most common reason cannot be reported by the other side: it does not serve these
    // requests.
    const hint = this.#heard.has(to) ? '' : `, nor ever before: does it have Requests '${name}'?`;
    const text = `'${to}' did not answer within ${timeoutMs} ms${hint}`;
    return new TransportError('REQUEST_TIMED_OUT', text);
  }
}

/** A quick check for options that are surely right, because every request takes it. */
function isPlainlyRight(options: RequestOptions | undefined): boolean {
  if (typeof options !== 'object' || options === null) return false;
  const { timeoutMs, signal, wait } = options;
  return (
    typeof timeoutMs === 'number' &&
    timeoutMs > 0 &&
    timeoutMs < Number.POSITIVE_INFINITY &&
    signal === undefined &&
    wait === undefined &&
    unknownKey(options, KEYS) === undefined
  );
}

/**
 * The reason of an abort. The platform's own reasons say only that time is up or that somebody
 * aborted. They get the problem as their `cause`.
 */
function explained(reason: unknown, problem: Error | undefined): unknown {
  if (problem && reason instanceof DOMException && reason.cause === undefined) {
    Object.defineProperty(reason, 'cause', { value: problem, configurable: true });
  }
  return reason;
}
