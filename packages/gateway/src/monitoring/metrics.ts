/** Request metrics, for Prometheus and for `/status`. */
import { collectDefaultMetrics, Registry } from 'prom-client';

/**
 * How a request ended.
 *
 * - `admitted`: a backend responded with a status below 500.
 * - `cached`: served from the cache.
 * - `limited`: the caller exceeded its rate limit, or sent an invalid body.
 * - `shed`: dropped because of overload.
 * - `broken`: the service failed.
 */
export type Outcome = 'admitted' | 'cached' | 'limited' | 'shed' | 'broken';

/** The number of requests with one caller, route and outcome. */
export interface Flow {
  /** The caller's name, or `no key`. */
  readonly caller: string;
  /** The route's pattern, or `tcp ADDRESS` for the connections of a TCP listener. */
  readonly route: string;
  /** How the requests ended. */
  readonly outcome: Outcome;
  /** Requests since the start. */
  readonly requests: number;
}

const SECONDS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5];

/** The label of requests without a key. No caller's name contains a space. */
export const ANONYMOUS = 'no key';

/** One for all gateways of a process, because its collectors cannot be stopped. */
let processMetrics: Registry | undefined;

/** The requests of one route and outcome. */
interface Series {
  readonly route: string;
  readonly outcome: Outcome;
  readonly byCaller: Map<string, { requests: number }>;
  /** Requests per interval of {@link SECONDS}, and then those beyond it. */
  readonly buckets: Float64Array;
  seconds: number;
}

/** It keeps its own counters, because prom-client validates and hashes the labels of every request. */
export class Metrics {
  readonly contentType: string = Registry.PROMETHEUS_CONTENT_TYPE;
  readonly #byRoute = new Map<string, Partial<Record<Outcome, Series>>>();

  constructor() {
    if (!processMetrics) collectDefaultMetrics({ register: (processMetrics = new Registry()) });
  }

  count(caller: string, route: string, outcome: Outcome, elapsedMs: number): void {
    let outcomes = this.#byRoute.get(route);
    if (!outcomes) this.#byRoute.set(route, (outcomes = {}));
    const series = (outcomes[outcome] ??= {
      route,
      outcome,
      seconds: 0,
      byCaller: new Map(),
      buckets: new Float64Array(SECONDS.length + 1),
    });
    const count = series.byCaller.get(caller);
    if (count) count.requests += 1;
    else series.byCaller.set(caller, { requests: 1 });
    const seconds = elapsedMs / 1_000;
    let bucket = 0;
    while (bucket < SECONDS.length && seconds > SECONDS[bucket]!) bucket += 1;
    series.buckets[bucket]! += 1;
    series.seconds += seconds;
  }

  flows(): Flow[] {
    return this.#series().flatMap(({ route, outcome, byCaller }) =>
      [...byCaller].map(([caller, { requests }]) => ({ caller, route, outcome, requests })),
    );
  }

  /** Prometheus's text format. */
  async text(): Promise<string> {
    return [
      await processMetrics!.metrics(),
      '# HELP gateway_requests_total Requests by caller, route and outcome.',
      '# TYPE gateway_requests_total counter',
      ...this.flows().map(({ requests, ...labels }) => sample('requests_total', labels, requests)),
      '',
      '# HELP gateway_request_seconds Latency from the arrival of a request to the end of its response.',
      '# TYPE gateway_request_seconds histogram',
      ...this.#series().flatMap(histogram),
      '',
    ].join('\n');
  }

  #series(): Series[] {
    return [...this.#byRoute.values()].flatMap((outcomes) => Object.values(outcomes));
  }
}

function histogram({ route, outcome, buckets, seconds }: Series): string[] {
  let requests = 0;
  return [
    ...[...SECONDS, '+Inf'].map((bound, index) => {
      requests += buckets[index]!;
      return sample('request_seconds_bucket', { le: String(bound), route, outcome }, requests);
    }),
    sample('request_seconds_sum', { route, outcome }, seconds),
    sample('request_seconds_count', { route, outcome }, requests),
  ];
}

/** Names and routes are printable ASCII, for which JSON and Prometheus quote alike. */
function sample(name: string, labels: Readonly<Record<string, string>>, value: number): string {
  const pairs = Object.entries(labels).map(([label, text]) => `${label}=${JSON.stringify(text)}`);
  return `gateway_${name}{${pairs.join(',')}} ${value}`;
}
