/**
 * Keeps failures of telemetry away from the application. Node rethrows a channel subscriber's error
 * as an uncaught exception, so every call into the SDK goes through {@link Guard.attempt}.
 */
import { diag } from '@opentelemetry/api';

/**
 * What threw an error that was caught:
 *
 * - `'tracing'`: the tracer, sampler, span processors or context manager
 * - `'propagation'`: the propagator
 * - `'metrics'`: the meter provider or its instruments
 * - `'export'`: a guarded exporter
 * - `'status'`: a status source
 * - `'message'`: the reading of a malformed channel message
 * - `'logger'`: the `diag` logger
 */
export type FailureSource =
  'tracing' | 'propagation' | 'metrics' | 'export' | 'status' | 'message' | 'logger';

/** The result of {@link Telemetry.status}. */
export interface TelemetryStatus {
  /** `'closed'` once `close` has been called. */
  readonly state: 'open' | 'closed';
  /** The number of registered status sources. */
  readonly observed: number;
  /** Errors that were caught, by what threw them. */
  readonly errors: Readonly<Record<FailureSource, number>>;
  /** Attribute values replaced by `_OTHER`, and status values dropped, at a cardinality limit. */
  readonly overflows: number;
}

export class Guard {
  readonly errors: Record<FailureSource, number> = {
    tracing: 0,
    propagation: 0,
    metrics: 0,
    export: 0,
    status: 0,
    message: 0,
    logger: 0,
  };
  overflows = 0;
  readonly #missing = new Set<string>();

  /** Returns the result of `work`, or undefined if it throws. */
  attempt<T>(source: FailureSource, work: () => T): T | undefined {
    try {
      return work();
    } catch (error) {
      this.report(source, error);
      return undefined;
    }
  }

  /** Counts every failure, but logs only the 1st, 2nd, 4th, 8th and so on of each source. */
  report(source: FailureSource, error: unknown): void {
    const count = ++this.errors[source];
    if (!Number.isInteger(Math.log2(count))) return;
    this.log('error', `${source} error ${count}; some telemetry was lost`, error);
  }

  /** Warns once about an incomplete setup, for which the API silently substitutes a no-op. */
  warnMissing(part: string, consequence: string): void {
    if (this.#missing.has(part)) return;
    this.#missing.add(part);
    this.log('warn', `no ${part} is registered, so ${consequence}; register one with the API`);
  }

  log(level: 'error' | 'warn', message: string, ...details: unknown[]): void {
    try {
      diag[level](`@ds/otel: ${message}`, ...details);
    } catch {
      this.errors.logger++;
    }
  }
}
