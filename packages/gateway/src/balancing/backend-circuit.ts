/**
 * The circuit breaker of one backend, which tells a failing backend from a failing URL.
 *
 * A breaker sees only a failure rate, and one URL that is polled while it fails can dominate that.
 * So an open circuit refuses everything only if the backend accepts no connections. Otherwise it
 * refuses just the URLs that have failed there recently, and the load balancer prefers other
 * backends for the rest.
 */
import { xxh32 } from '@ds/internal';
import { CircuitBreaker, type CircuitState } from '@ds/resilience';
import type { ProxyRequest } from '../http/exchange.ts';
import type { BreakerSettings } from '../settings/settings.ts';

/** `unreachable` means that the request could not be sent, and `unknown` is no verdict. */
export type Verdict = 'success' | 'failure' | 'unreachable' | 'unknown';

const MAX_FAILED_URLS = 10_000;

export class BackendCircuit {
  readonly #breaker: CircuitBreaker;
  readonly #memoryMs: number;
  /** When each URL last failed, by its hash. */
  readonly #failedUrls = new Map<number, number>();
  #isReachable = true;
  /** Whether the current outage has been announced, by this gateway or another. */
  #isAnnounced = false;

  /** @param onOpen called when this gateway's own requests have opened the closed circuit */
  constructor({ openMs = 1_000, ...settings }: BreakerSettings, onOpen: () => void) {
    this.#memoryMs = (settings.windowMs ?? 10_000) + openMs;
    this.#breaker = new CircuitBreaker({
      ...settings,
      openMs,
      onChange: ({ state }) => {
        // Failed trials are not announced, or one cut-off gateway would keep all circuits open.
        if (state === 'open' && !this.#isAnnounced) onOpen();
        this.#isAnnounced = state === 'open';
      },
    });
  }

  get state(): CircuitState {
    return this.#breaker.state;
  }

  /** Opens the circuit on the word of another gateway. */
  open(): void {
    this.#isAnnounced = true;
    this.#breaker.open();
  }

  /**
   * Decides whether a request may go to this backend, and returns the breaker's permit for
   * {@link report}. Returns undefined if the circuit is open but the request may pass anyway,
   * because the backend is reachable and this URL has not failed recently.
   * @throws {ResilienceError} `RESILIENCE_OPEN`
   */
  admit(request: ProxyRequest): number | undefined {
    try {
      return this.#breaker.admit();
    } catch (error) {
      const failedAtMs = this.#failedUrls.get(hashOf(request)) ?? Number.NEGATIVE_INFINITY;
      if (!this.#isReachable || performance.now() - failedAtMs < this.#memoryMs) throw error;
      return undefined;
    }
  }

  report(permit: number | undefined, request: ProxyRequest, verdict: Verdict): void {
    if (verdict !== 'unknown') this.#isReachable = verdict !== 'unreachable';
    if (verdict === 'failure') {
      if (this.#failedUrls.size >= MAX_FAILED_URLS) this.#failedUrls.clear();
      this.#failedUrls.set(hashOf(request), performance.now());
    }
    if (permit === undefined) return;
    this.#breaker.report(permit, verdict === 'unreachable' ? 'failure' : verdict);
  }
}

function hashOf({ method, path, headers }: ProxyRequest): number {
  const bytes = Buffer.from(`${method} ${headers['x-forwarded-host']} ${path}`);
  return xxh32(bytes, 0, bytes.length, 0);
}
