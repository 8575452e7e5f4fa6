/** The real OpenTelemetry SDK with in-memory exporters, removed again after each test. */
import {
  type Attributes,
  context,
  diag,
  metrics,
  propagation,
  type Tracer,
  trace,
} from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import {
  CompositePropagator,
  W3CBaggagePropagator,
  W3CTraceContextPropagator,
} from '@opentelemetry/core';
import {
  AggregationTemporality,
  InMemoryMetricExporter,
  MeterProvider,
  type MetricData,
  PeriodicExportingMetricReader,
} from '@opentelemetry/sdk-metrics';
import {
  InMemorySpanExporter,
  type ReadableSpan,
  SimpleSpanProcessor,
  TracerProvider,
  type TracerProviderOptions,
} from '@opentelemetry/sdk-trace';
import { onTestFinished } from 'vitest';
import { type InstrumentOptions, instrument, type Telemetry } from '../src/index.ts';

export interface Sdk {
  readonly tracer: Tracer;
  readonly tracerProvider: TracerProvider;
  readonly meterProvider: MeterProvider;
  spans(name?: string): ReadableSpan[];
  /** Runs `work` in a span named `test`. */
  inSpan<T>(work: () => T): Promise<Awaited<T>>;
  /** All spans and metrics as text. */
  exported(): Promise<string>;
  collect(): Promise<Map<string, MetricData>>;
  /** The values of a metric's data points that have these attributes; of a histogram, the counts. */
  values(name: string, attributes?: Attributes): Promise<number[]>;
}

export function startSdk(config: TracerProviderOptions = {}, isGlobal = true): Sdk {
  const spans = new InMemorySpanExporter();
  const spanProcessors = [
    new SimpleSpanProcessor({ exporter: spans }),
    ...(config.spanProcessors ?? []),
  ];
  const tracerProvider = new TracerProvider({ ...config, spanProcessors });
  const exporter = new InMemoryMetricExporter(AggregationTemporality.CUMULATIVE);
  const reader = new PeriodicExportingMetricReader({ exporter, exportIntervalMillis: 3_600_000 });
  const meterProvider = new MeterProvider({ readers: [reader] });
  if (isGlobal) {
    trace.setGlobalTracerProvider(tracerProvider);
    context.setGlobalContextManager(new AsyncLocalStorageContextManager());
    const propagators = [new W3CTraceContextPropagator(), new W3CBaggagePropagator()];
    propagation.setGlobalPropagator(new CompositePropagator({ propagators }));
    metrics.setGlobalMeterProvider(meterProvider);
  }
  onTestFinished(async () => {
    for (const api of [trace, context, propagation, metrics, diag]) api.disable();
    await meterProvider.shutdown();
  });
  const tracer = tracerProvider.getTracer('test');
  const collect = async (): Promise<Map<string, MetricData>> => {
    const { resourceMetrics, errors } = await reader.collect();
    if (errors.length > 0) throw errors[0];
    const all = resourceMetrics.scopeMetrics.flatMap((scope) => scope.metrics);
    return new Map(all.map((metric) => [metric.descriptor.name, metric]));
  };
  return {
    tracer,
    tracerProvider,
    meterProvider,
    collect,
    exported: async () => {
      const finished = spans.getFinishedSpans();
      const parts = finished.map((span) => [
        span.name,
        span.attributes,
        span.status,
        span.events,
        span.links,
      ]);
      return JSON.stringify([parts, [...(await collect())]]);
    },
    spans: (name) => spans.getFinishedSpans().filter((span) => !name || span.name === name),
    inSpan: async <T>(work: () => T): Promise<Awaited<T>> =>
      await tracer.startActiveSpan('test', async (span) => {
        try {
          return await work();
        } finally {
          span.end();
        }
      }),
    values: async (name, attributes = {}) =>
      [...((await collect()).get(name)?.dataPoints ?? [])]
        .filter((point) =>
          Object.entries(attributes).every(([key, value]) => point.attributes[key] === value),
        )
        .map(({ value }) => (typeof value === 'number' ? value : value.count)),
  };
}

export function startTelemetry(options?: InstrumentOptions): Telemetry {
  const telemetry = instrument(options);
  onTestFinished(() => telemetry.close());
  return telemetry;
}
