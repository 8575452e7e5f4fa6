/**
 * The clients' policy for `Failover` of @ds/raft: which errors are safe to retry, and which error a
 * call reports at its timeout.
 *
 * Every write carries a session and a sequence number, which the cluster deduplicates, so writes
 * are retried as freely as reads. A write ends with `KV_UNCERTAIN` if the call times out, or the
 * session expires or the request is rejected after an attempt that may have taken effect.
 *
 * Invariant: a request that may have taken effect is resent only if it is idempotent.
 * Cost: one session per client, opened by the first write.
 */
import { setMaxListeners } from 'node:events';
import type { Clock } from '@ds/clock';
import type { Retry, SessionTag } from '@ds/raft';
import { Failover } from '@ds/raft/internal';
import type { BackoffOptions } from '@ds/resilience';
import { KvError } from '../errors.ts';

export interface ClientRetriesOptions {
  readonly clock: Clock;
  /** Names or URLs. */
  readonly nodes: readonly string[];
  /** Timeout per call, including retries. */
  readonly timeoutMs: number;
  readonly backoff: BackoffOptions;
  /** Whether writes use a session. Without one they are retried only if they had no effect. */
  readonly sessions: boolean;
  /** Opens a session through the given node. */
  readonly openSession: (node: string) => Promise<number | KvError>;
}

/** One request to a node; resolves with the result or the error. */
export type Attempt<T> = (node: string) => Promise<T | KvError>;

export interface CallPlan {
  /** Whether the request is idempotent. */
  readonly repeatable: boolean;
  /** Whether the request is read-only. */
  readonly reads?: boolean;
  readonly signal?: AbortSignal | undefined;
}

export class ClientRetries {
  readonly failover: Failover;
  readonly #options: ClientRetriesOptions;
  #retries = 0;

  constructor(options: ClientRetriesOptions) {
    const { nodes: servers, clock, backoff, openSession } = options;
    const register = (): Promise<number> => this.call(openSession, { repeatable: true });
    this.failover = new Failover({ servers, clock, backoff, register });
    this.#options = options;
  }

  /** The number of retried requests. */
  get retries(): number {
    return this.#retries;
  }

  /** Tries the nodes round-robin until a result, a non-retryable error or the timeout. */
  call<T>(attempt: Attempt<T>, plan: CallPlan, endsMs: number = this.#endsMs()): Promise<T> {
    const { repeatable, reads = false, signal } = plan;
    // Many calls may share one signal; suppress Node's listener leak warning.
    if (signal !== undefined) setMaxListeners(0, signal);
    let maybeDone = false;
    let reported: KvError;
    const classify = (failure: T | KvError): Retry | undefined => {
      if (!(failure instanceof KvError)) return undefined;
      if (maybeDone && REJECTED_BEFORE_DEDUPLICATION.has(failure.code)) throw uncertain(failure);
      if (!isRetryable(failure, repeatable)) throw failure;
      maybeDone ||= !reads && !NO_EFFECT.has(failure.code);
      // Prefer a live node's error to the news that some node is unreachable.
      if (failure.code !== 'KV_UNREACHABLE' || reported === undefined) reported = failure;
      this.#retries += 1;
      const hintMs = failure.code === 'KV_OVERLOADED' ? (failure.retryAfterMs ?? 0) : 0;
      return { at: 'next', minDelayMs: Math.min(hintMs, 1_000) };
    };
    const beforeWait = (delayMs: number): void => {
      if (this.#options.clock.monotonic() + delayMs < endsMs) return;
      if (maybeDone) throw uncertain(reported);
      throw reported.code === 'KV_UNREACHABLE' ? this.#unreachable(reported) : reported;
    };
    return this.failover.retry(attempt, { classify, beforeWait, signal }) as Promise<T>;
  }

  /** Runs a write. If sessions are enabled, `attempt` receives the session tag to send. */
  write<T>(
    attempt: (node: string, tag: SessionTag | undefined) => Promise<T | KvError>,
    signal: AbortSignal | undefined,
  ): Promise<T> {
    if (!this.#options.sessions) {
      return this.call((node) => attempt(node, undefined), { repeatable: false, signal });
    }
    const endsMs = this.#endsMs();
    return this.failover.inSession(async (tag, expire) => {
      try {
        const tagged: Attempt<T> = (node) => attempt(node, tag());
        return await this.call(tagged, { repeatable: true, signal }, endsMs);
      } catch (error) {
        // `call` reports an expired session only if no earlier attempt can have taken effect.
        if (!(error instanceof KvError && error.code === 'KV_SESSION_EXPIRED')) throw error;
        expire();
        return undefined;
      }
    }, signal);
  }

  #unreachable({ message, cause }: KvError): KvError {
    const nodes = this.failover.servers.join(', ');
    const remedy = 'start them, or use the current addresses if they were replaced';
    const text = `${message}; no node was reached among ${nodes}: ${remedy}`;
    return new KvError('KV_UNREACHABLE', text, { cause });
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
