/**
 * Load-balances over the backends of a service, any of which may be slow, failing or down.
 *
 * ```
 * retries, with a budget of 10% of calls
 *   └─ the backend with the fewest outstanding requests
 *        └─ its breaker ( timeout ( bulkhead ( request )))
 * ```
 *
 * A request is retried only if it was never sent or its method is idempotent.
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
import { ask, type BackendRequest, wasNotSent } from './backend.ts';
import { Problem } from './problem.ts';

export interface ServiceOptions {
  /** Timeout per attempt. */
  readonly timeoutMs: number;
  /** Maximum concurrent requests per backend. */
  readonly maxConcurrent: number;
}

const ATTEMPTS = 3;
const SAFE = new Set(['GET', 'HEAD', 'OPTIONS', 'PUT', 'DELETE']);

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

  /** Resolves when a backend's response starts. Rejects if all attempts fail. */
  ask(question: BackendRequest, signal: AbortSignal): Promise<IncomingMessage> {
    const retryable = (error: unknown): boolean =>
      SAFE.has(question.method) || wasNotSent(error) || error instanceof ResilienceError;
    const plan = { attempts: ATTEMPTS, backoff: { initialMs: 10 }, budget: this.#budget };
    const once = (attempt: Attempt): Promise<IncomingMessage> =>
      this.#askOne(question, attempt.signal);
    return retry(once, { ...plan, retryable, signal });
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
      const answer = await call((attempt) => ask(node, question, attempt.signal), { signal });
      answer.once('close', () => end());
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
    return resilient({ timeoutMs, ...bulkhead, breaker: { openMs: 1_000 } });
  }
}
