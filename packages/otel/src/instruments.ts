/**
 * Creates metric instruments on first use.
 *
 * The API has no proxy for meters: one obtained before the SDK is registered stays a no-op. The
 * global provider is therefore looked up on each use, and a new one gets new instruments.
 */
import { type Attributes, type Meter, type MeterProvider, metrics } from '@opentelemetry/api';

/** The instrumentation scope of all spans and metrics. */
export const SCOPE = '@ds/otel';

export interface Metric {
  readonly name: string;
  readonly unit: string;
  readonly description: string;
  /** The bucket boundaries of a histogram. A metric without them is a counter. */
  readonly buckets?: readonly number[];
}

type Recorder = (value: number, attributes: Attributes) => void;

export class Instruments {
  readonly #fixedProvider: MeterProvider | undefined;
  readonly #recorders = new Map<string, Recorder>();
  #current: { readonly provider: MeterProvider; readonly meter: Meter } | undefined;

  constructor(provider: MeterProvider | undefined) {
    this.#fixedProvider = provider;
  }

  meter(): Meter {
    const provider = this.#fixedProvider ?? metrics.getMeterProvider();
    if (this.#current?.provider !== provider) {
      this.#current = { provider, meter: provider.getMeter(SCOPE) };
      this.#recorders.clear();
    }
    return this.#current.meter;
  }

  /** Ignores a value that is not a finite, non-negative number, such as an absent fact. */
  record(metric: Metric, value: unknown, attributes: Attributes): void {
    if (typeof value !== 'number' || !Number.isFinite(value) || value < 0) return;
    const meter = this.meter();
    let record = this.#recorders.get(metric.name);
    if (!record) this.#recorders.set(metric.name, (record = createRecorder(meter, metric)));
    record(value, attributes);
  }
}

function createRecorder(meter: Meter, { name, unit, description, buckets }: Metric): Recorder {
  if (!buckets) {
    const counter = meter.createCounter(name, { unit, description });
    return (value, attributes) => counter.add(value, attributes);
  }
  const advice = { explicitBucketBoundaries: [...buckets] };
  const histogram = meter.createHistogram(name, { unit, description, advice });
  return (value, attributes) => histogram.record(value, attributes);
}
