/**
 * Retries the requests to one service, with backoff and within a retry budget.
 *
 * A request is retried only if it was never sent or its method is idempotent. If no retry follows,
 * the last response is passed on, whatever its status. A retry avoids the backends that the request
 * has tried. Otherwise the balancer could keep choosing a dead backend, to test whether it has
 * recovered, and use up all the request's attempts. A hedged copy (hedging.ts) counts as an
 * attempt, unless it is evicted.
 */
import { sleep, systemClock } from '@ds/clock';
import { RateLimitError } from '@ds/ratelimit';
import { Backoff, ResilienceError, RetryBudget } from '@ds/resilience';
import { wasNotSent } from '../backends/backend.ts';
import { isCancelled } from '../http/disconnect.ts';
import {
  discard,
  type ForwardOptions,
  type ProxyRequest,
  type ProxyResponse,
} from '../http/exchange.ts';
import { Problem } from '../http/problem.ts';
import type { RetrySettings } from '../settings/settings.ts';
import { type Attempt, type Hedging, isHedgeable } from './hedging.ts';

export interface RetryOptions {
  /** Undefined for the default, under which a backend receives a request at most twice. */
  readonly attempts: number | undefined;
  readonly retry?: RetrySettings | undefined;
}

interface Backends {
  size(): number;
  /** Makes one attempt, and adds it to `history`. */
  askOne(
    request: ProxyRequest,
    options: ForwardOptions,
    history: History,
    attempt?: Attempt,
  ): Promise<ProxyResponse>;
  /** Whether a backend outside `tried` has room for a copy. */
  hasSpareSlot(tried: readonly string[]): boolean;
}

/** What has happened to one request so far. */
export interface History {
  /** The backend of each attempt. */
  readonly tried: string[];
  /** The number of attempts that a backend has received. */
  sent: number;
  /** Whether hedging has sent its one copy. */
  isCopied: boolean;
}

export const ATTEMPTS = 3;
/** A failed automatic retry is not retried (RFC 9110, 9.2.2), except on an untried backend. */
const DEFAULT_SENDS = 2;
const UNAVAILABLE: readonly number[] = [502, 503, 504];
const IDEMPOTENT = new Set(['GET', 'HEAD', 'OPTIONS', 'TRACE', 'PUT', 'DELETE']);
export const NO_BACKEND: Problem = new Problem(503, 'the service has no process', 'broken');

/** Whether this backend cannot serve now, although another one may. */
export function isUnavailable({ status }: ProxyResponse): boolean {
  return UNAVAILABLE.includes(status);
}

/** Whether a request that a backend has received may be sent again. */
export function isRepeatable({ method, body }: ProxyRequest): boolean {
  return IDEMPOTENT.has(method) && Buffer.isBuffer(body);
}

/** Whether sending the request again after this error cannot repeat an effect. */
export function isSafeAfter(error: unknown, request: ProxyRequest): boolean {
  const wasRefusedHere =
    error === NO_BACKEND || error instanceof ResilienceError || error instanceof RateLimitError;
  return wasRefusedHere || wasNotSent(error) || isRepeatable(request);
}

export class Retries {
  readonly #options: RetryOptions;
  readonly #backends: Backends;
  readonly #budget: RetryBudget;
  readonly #hedging: Hedging | undefined;

  constructor(options: RetryOptions, backends: Backends, hedging: Hedging | undefined) {
    this.#hedging = hedging;
    this.#options = options;
    this.#backends = backends;
    this.#budget = new RetryBudget({ capacity: 100, ratio: options.retry?.budget });
  }

  async run(request: ProxyRequest, options: ForwardOptions): Promise<ProxyResponse> {
    this.#budget.call();
    this.#hedging?.count();
    let backoff: Backoff | undefined;
    const history: History = { tried: [], sent: 0, isCopied: false };
    for (;;) {
      try {
        const answer = await this.#ask(request, options, history);
        const attempt = history.tried.length;
        const wantsRetry = this.#isRetriedStatus(answer, attempt) && isRepeatable(request);
        if (!wantsRetry || !this.#takeRetry(history)) return answer;
        discard(answer);
      } catch (error) {
        const attempt = history.tried.length;
        const isFinal = isCancelled(options) || !this.#isRetriedError(error, request, attempt);
        if (isFinal || !this.#takeRetry(history)) throw error;
      }
      backoff ??= new Backoff({ initialMs: this.#options.retry?.backoffMs ?? 10 });
      await sleep(systemClock, backoff.nextMs(), options.signal);
    }
  }

  #ask(request: ProxyRequest, options: ForwardOptions, history: History): Promise<ProxyResponse> {
    const backends = this.#backends;
    if (!this.#hedging || history.isCopied || backends.size() < 2 || !isHedgeable(request)) {
      return backends.askOne(request, options, history);
    }
    return this.#hedging.run({
      send: (attempt) => {
        history.isCopied ||= attempt.isCopy;
        return backends.askOne(request, options, history, attempt);
      },
      mayCopy: () =>
        !isCancelled(options) && this.#hasAttempt(history) && backends.hasSpareSlot(history.tried),
      onWinner: ({ backend }) => {
        if (request.observer) request.observer.backend = backend;
      },
    });
  }

  #hasAttempt({ tried }: History): boolean {
    return tried.length < (this.#options.attempts ?? ATTEMPTS);
  }

  #hasUntried({ tried }: History): boolean {
    return new Set(tried).size < this.#backends.size();
  }

  #isRetriedStatus({ status, headers }: ProxyResponse, attempt: number): boolean {
    if (!(this.#options.retry?.statuses ?? UNAVAILABLE).includes(status)) return false;
    // After `Retry-After`, retry only while there are other backends to ask.
    return headers['retry-after'] === undefined || attempt < this.#backends.size();
  }

  #isRetriedError(error: unknown, request: ProxyRequest, attempt: number): boolean {
    if (this.#backends.size() === 0 || !isSafeAfter(error, request)) return false;
    if ((error as Error).name !== 'TimeoutError' || wasNotSent(error)) return true;
    // The attempt has timed out, but its backend may still be working on the request. By default,
    // the request is therefore retried only if another backend is left to try.
    const { retry, attempts } = this.#options;
    return retry?.afterTimeout ?? (attempts !== undefined || attempt < this.#backends.size());
  }

  #takeRetry(history: History): boolean {
    const { attempts } = this.#options;
    if (!this.#hasAttempt(history)) return false;
    const isAllowed =
      attempts !== undefined || history.sent < DEFAULT_SENDS || this.#hasUntried(history);
    return isAllowed && this.#budget.take();
  }
}
