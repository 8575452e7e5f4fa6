/**
 * Client retry policy: after a lost response or a transient error, tries the next node with
 * exponential backoff, as long as that is safe and the timeout allows.
 *
 * Every write carries a session and a sequence number, which the cluster deduplicates, so writes
 * are retried as freely as reads. A write ends with `KV_UNCERTAIN` if the call times out, or the
 * session expires or the request is rejected after an attempt that may have taken effect.
 *
 * Invariant: a request that may have taken effect is resent only if it is idempotent.
 * Cost: one session per client, opened by the first write.
 */
import { setMaxListeners } from 'node:events';
import { type Clock, sleep } from '@ds/clock';
import { ClientSession, type SessionTag } from '@ds/raft';
import { Backoff, type BackoffOptions } from '@ds/resilience';
import { KvError } from './errors.ts';

export interface ClientRetriesOptions {
  readonly clock: Clock;
  /** The current number of nodes. */
  readonly nodes: () => number;
  /** Timeout per call, including retries. */
  readonly timeoutMs: number;
  readonly backoff: BackoffOptions;
  /** Whether writes use a session. Without one they are retried only if they had no effect. */
  readonly sessions: boolean;
  /** Opens a session through the given node. */
  readonly openSession: (node: number) => Promise<number | KvError>;
}

/** One request to the node with this index; resolves with the result or the error. */
export type Attempt<T> = (node: number) => Promise<T | KvError>;

export interface CallPlan {
  /** Whether the request is idempotent. */
  readonly repeatable: boolean;
  /** Whether the request is read-only. */
  readonly reads?: boolean;
  readonly signal?: AbortSignal | undefined;
}

export class ClientRetries {
  readonly #options: ClientRetriesOptions;
  #session: Promise<ClientSession> | undefined;
  #current = 0;
  #retries = 0;

  constructor(options: ClientRetriesOptions) {
    this.#options = options;
  }

  /** The number of retried requests. */
  get retries(): number {
    return this.#retries;
  }

  /** Sends the next request to this node. */
  prefer(node: number): void {
    this.#current = node;
  }

  /** Tries the nodes round-robin until a result, a non-retryable error or the timeout. */
  async call<T>(attempt: Attempt<T>, plan: CallPlan, endsMs: number = this.#endsMs()): Promise<T> {
    const { clock, nodes, backoff: waits } = this.#options;
    // Many calls may share one signal; suppress Node's listener leak warning.
    if (plan.signal !== undefined) setMaxListeners(0, plan.signal);
    let backoff: Backoff | undefined;
    let maybeDone = false;
    let reported: KvError | undefined;
    for (;;) {
      plan.signal?.throwIfAborted();
      const at = this.#current % nodes();
      const failure = await attempt(at);
      if (!(failure instanceof KvError)) return failure;
      if (maybeDone && plan.reads !== true && REJECTED_BEFORE_DEDUPLICATION.has(failure.code))
        throw uncertain(failure);
      if (!isRetryable(failure, plan.repeatable)) throw failure;
      maybeDone ||= !NO_EFFECT.has(failure.code);
      // Prefer a live node's error to the news that some node is unreachable.
      if (failure.code !== 'KV_UNREACHABLE' || reported === undefined) reported = failure;
      this.#retries += 1;
      if (this.#current % nodes() === at) this.#current = (at + 1) % nodes();
      backoff ??= new Backoff(waits);
      const hint =
        failure.code === 'KV_OVERLOADED' ? Math.min(failure.retryAfterMs ?? 0, 1_000) : 0;
      const delayMs = Math.max(backoff.nextMs(), hint);
      if (clock.monotonic() + delayMs >= endsMs) {
        throw maybeDone && plan.reads !== true ? uncertain(reported) : reported;
      }
      await sleep(clock, delayMs, plan.signal);
    }
  }

  /** Runs a write. If sessions are enabled, `attempt` receives the session tag to send. */
  async write<T>(
    attempt: (node: number, tag: SessionTag | undefined) => Promise<T | KvError>,
    signal: AbortSignal | undefined,
  ): Promise<T> {
    if (!this.#options.sessions) {
      return this.call((node) => attempt(node, undefined), { repeatable: false, signal });
    }
    const endsMs = this.#endsMs();
    for (;;) {
      const opened = (this.#session ??= this.#openSession());
      const session = await opened;
      const sequence = session.take();
      if (session.isFull && this.#session === opened) this.#session = undefined;
      const tag = session.tag(sequence);
      try {
        const tagged: Attempt<T> = (node) => attempt(node, tag);
        return await this.call(tagged, { repeatable: true, signal }, endsMs);
      } catch (error) {
        // `call` reports an expired session only if no earlier attempt can have taken effect.
        if (!(error instanceof KvError && error.code === 'KV_SESSION_EXPIRED')) throw error;
        if (this.#session === opened) this.#session = undefined;
      } finally {
        session.settle(sequence);
      }
    }
  }

  async #openSession(): Promise<ClientSession> {
    try {
      const { openSession } = this.#options;
      return new ClientSession(await this.call(openSession, { repeatable: true }));
    } catch (error) {
      this.#session = undefined;
      throw error;
    }
  }

  #endsMs(): number {
    return this.#options.clock.monotonic() + this.#options.timeoutMs;
  }
}

/** Errors that guarantee no effect, so that even a write without a session can be retried. */
const NO_EFFECT: ReadonlySet<string> = new Set([
  'KV_UNREACHABLE',
  'KV_NO_LEADER',
  'KV_NOT_LEADER',
  'KV_OVERLOADED',
  'KV_CLOSED',
  'KV_TIMED_OUT',
]);

/** Rejections that do not reveal whether an earlier attempt took effect. */
const REJECTED_BEFORE_DEDUPLICATION: ReadonlySet<string> = new Set([
  'KV_SESSION_EXPIRED',
  'KV_UNAUTHORIZED',
  'KV_QUOTA',
  'KV_PROTOCOL',
]);

const RETRYABLE: ReadonlySet<string> = new Set([...NO_EFFECT, 'KV_UNCERTAIN', 'KV_FAILED']);

function isRetryable({ code }: KvError, repeatable: boolean): boolean {
  return repeatable ? RETRYABLE.has(code) : NO_EFFECT.has(code);
}

function uncertain(cause: KvError): KvError {
  const text = `the write may or may not have taken effect: ${cause.message}`;
  return new KvError('KV_UNCERTAIN', text, { cause });
}
