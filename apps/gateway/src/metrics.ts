/** Request metrics, for Prometheus and for `/status`. */
import { Counter, collectDefaultMetrics, Histogram, Registry } from 'prom-client';

/**
 * - `admitted`: a backend responded with a status below 500.
 * - `cached`: served from the cache.
 * - `limited`: the caller exceeded its rate limit.
 * - `shed`: dropped because of overload.
 * - `broken`: the service failed.
 */
export type Outcome = 'admitted' | 'cached' | 'limited' | 'shed' | 'broken';

export interface Flow {
  readonly caller: string;
  readonly route: string;
  readonly outcome: Outcome;
  /** Requests since the start. */
  readonly requests: number;
}

const SECONDS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5];

export class Metrics {
  readonly #registry = new Registry();
  readonly #requests: Counter<'caller' | 'route' | 'outcome'>;
  readonly #seconds: Histogram<'route' | 'outcome'>;

  constructor() {
    const registers = [this.#registry];
    collectDefaultMetrics({ register: this.#registry });
    this.#requests = new Counter({
      name: 'gateway_requests_total',
      help: 'Requests by caller, route and outcome.',
      labelNames: ['caller', 'route', 'outcome'],
      registers,
    });
    this.#seconds = new Histogram({
      name: 'gateway_request_seconds',
      help: 'Latency from the arrival of a request to the end of its response.',
      labelNames: ['route', 'outcome'],
      buckets: SECONDS,
      registers,
    });
  }

  count(caller: string, route: string, outcome: Outcome, elapsedMs: number): void {
    this.#requests.inc({ caller, route, outcome });
    this.#seconds.observe({ route, outcome }, elapsedMs / 1_000);
  }

  async flows(): Promise<Flow[]> {
    const { values } = await this.#requests.get();
    return values.map(({ labels, value }) => ({
      ...(labels as Omit<Flow, 'requests'>),
      requests: value,
    }));
  }

  get contentType(): string {
    return this.#registry.contentType;
  }

  text(): Promise<string> {
    return this.#registry.metrics();
  }
}
