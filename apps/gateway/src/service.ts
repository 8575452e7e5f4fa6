/**
 * Load-balances over the backends of a service, any of which may be slow, failing or down.
 *
 * ```
 * retries, with a budget of 10% of calls
 *   └─ the backend with the fewest outstanding requests
 *        └─ its breaker ( timeout ( bulkhead ( request )))
 * ```
 *
 * A request is retried only if it was never sent or its method is idempotent. If no retry follows,
 * the last response is passed on, whatever its status.
 *
 * A 500 makes the balancer avoid the backend. It does not count for the breaker, or one URL that
 * always fails would take the whole service down.
 */
import type { IncomingMessage } from 'node:http';
import { LeastOutstanding } from '@ds/hashring';
import {
  type Attempt,
  type CircuitState,
  ResilienceError,
  type Resilient,
  RetryBudget,
  resilient,
  retry,
} from '@ds/resilience';
import { type BackendClient, type BackendRequest, wasNotSent } from './backend.ts';
import { Problem } from './problem.ts';

export interface ServiceOptions {
  readonly client: BackendClient;
  /** Timeout per attempt. */
  readonly timeoutMs: number;
  /** Maximum concurrent requests per backend. */
  readonly maxConcurrent: number;
}

export const ATTEMPTS = 3;
const IDEMPOTENT = new Set(['GET', 'HEAD', 'OPTIONS', 'TRACE', 'PUT', 'DELETE']);
/** Minimum idle timeout for a response that has started. */
const IDLE_MS = 30_000;

/** Whether this backend cannot serve now, although another one may. */
function isUnavailable({ statusCode }: IncomingMessage): boolean {
  return statusCode === 502 || statusCode === 503 || statusCode === 504;
}

export class Service {
  readonly #options: ServiceOptions;
  readonly #budget = new RetryBudget({ capacity: 100 });
  #balancer: LeastOutstanding | undefined;
  #calls: ReadonlyMap<string, Resilient> = new Map();

  constructor(options: ServiceOptions) {
    this.#options = options;
  }

  /** Number of backends. */
  get size(): number {
    return this.#calls.size;
  }

  /** Replaces the set of backends. Those that remain keep their breaker state. */
  update(backends: readonly string[]): void {
    const before = this.#calls;
    this.#calls = new Map(backends.map((each) => [each, before.get(each) ?? this.#protect()]));
    const members = { epoch: (this.#balancer?.epoch ?? 0) + 1, nodes: backends };
    if (backends.length === 0) this.#balancer = undefined;
    else if (this.#balancer) this.#balancer.update(members);
    else this.#balancer = new LeastOutstanding(members);
  }

  /** Whether `origin` is the address of a backend. */
  has(origin: string): boolean {
    return this.#calls.has(origin);
  }

  /** Resolves when a backend's response starts. Rejects if the last attempt gets none. */
  ask(question: BackendRequest, signal: AbortSignal): Promise<IncomingMessage> {
    const isIdempotent = IDEMPOTENT.has(question.method);
    let attempts = 0;
    const once = (attempt: Attempt): Promise<IncomingMessage> => {
      attempts += 1;
      return this.#askOne(question, attempt.signal);
    };
    // After `Retry-After`, retry only while there are other backends to ask.
    const mayAskAgain = ({ headers }: IncomingMessage): boolean =>
      headers['retry-after'] === undefined || attempts < this.size;
    return retry(once, {
      attempts: ATTEMPTS,
      backoff: { initialMs: 10 },
      budget: this.#budget,
      signal,
      retryable: (error) => isIdempotent || wasNotSent(error) || error instanceof ResilienceError,
      retryOnResult: (answer) => isIdempotent && isUnavailable(answer) && mayAskAgain(answer),
      onFailedAttempt: ({ result, delayMs }) => delayMs !== undefined && result?.resume(),
    });
  }

  /** The circuit state of each backend. */
  status(): Readonly<Record<string, CircuitState>> {
    return Object.fromEntries([...this.#calls].map(([id, { breaker }]) => [id, breaker!.state]));
  }

  async #askOne(question: BackendRequest, signal: AbortSignal): Promise<IncomingMessage> {
    if (!this.#balancer) throw new Problem(503, 'the service has no process', 'broken');
    const { node, end } = this.#balancer.begin();
    try {
      const call = this.#calls.get(node)!;
      const { client, timeoutMs } = this.#options;
      const idleMs = Math.max(IDLE_MS, timeoutMs);
      const send = (attempt: Attempt) => client.ask(node, question, attempt.signal, idleMs);
      const answer = await call(send, { signal });
      if (answer.statusCode === 500 || isUnavailable(answer)) end({ failed: true });
      else answer.once('close', () => end());
      return answer;
    } catch (error) {
      end({ failed: !signal.aborted });
      throw error;
    }
  }

  #protect(): Resilient {
    const { timeoutMs, maxConcurrent } = this.#options;
    // Allow a queue, so that a backend can absorb the requests of one that failed.
    const bulkhead = { maxConcurrent, maxQueue: maxConcurrent };
    const breaker = { openMs: 1_000 };
    return resilient({ timeoutMs, ...bulkhead, breaker, retryOnResult: isUnavailable });
  }
}
