/** Sets up the OpenTelemetry SDK and `@ds/otel`. Loaded only if a collector is configured. */
import { randomUUID } from 'node:crypto';
import { instrument } from '@ds/otel';
import { context, propagation, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { setGlobalErrorHandler, W3CTraceContextPropagator } from '@opentelemetry/core';
import { OTLPMetricExporter } from '@opentelemetry/exporter-metrics-otlp-http';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-http';
import { resourceFromAttributes } from '@opentelemetry/resources';
import { MeterProvider, PeriodicExportingMetricReader } from '@opentelemetry/sdk-metrics';
import { BatchSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace';
import type { StopTelemetry } from './tracing.ts';

/** Short, because a killed process loses the spans that it has not exported. */
const SPAN_DELAY_MS = 100;
const METRIC_INTERVAL_MS = 5_000;
const EXPORT_TIMEOUT_MS = 5_000;

export function startSdk(service: string, collector: string): StopTelemetry {
  const endpoint = (signal: string) => ({
    url: `${collector.replace(/\/+$/, '')}/v1/${signal}`,
    timeoutMillis: EXPORT_TIMEOUT_MS,
  });
  // No resource detectors: they would export the command line, which has the operator token.
  const resource = resourceFromAttributes({
    'service.name': service,
    'service.namespace': 'checkout',
    'service.instance.id': randomUUID(),
  });
  const spans = new BatchSpanProcessor({
    exporter: new OTLPTraceExporter(endpoint('traces')),
    scheduledDelayMillis: SPAN_DELAY_MS,
  });
  const tracerProvider = new TracerProvider({ resource, spanProcessors: [spans] });
  trace.setGlobalTracerProvider(tracerProvider);
  context.setGlobalContextManager(new AsyncLocalStorageContextManager());
  propagation.setGlobalPropagator(new W3CTraceContextPropagator());
  const reader = new PeriodicExportingMetricReader({
    exporter: new OTLPMetricExporter(endpoint('metrics')),
    exportIntervalMillis: METRIC_INTERVAL_MS,
  });
  const meterProvider = new MeterProvider({ resource, readers: [reader] });
  const telemetry = instrument({ tracerProvider, meterProvider });

  let hasWarned = false;
  const warn = (error: unknown): void => {
    if (!hasWarned)
      console.error(`${service}: exporting telemetry failed (${error}); check --otlp.`);
    hasWarned = true;
  };
  setGlobalErrorHandler(warn);
  return async () => {
    await Promise.all([tracerProvider, meterProvider].map((each) => each.shutdown().catch(warn)));
    telemetry.close();
  };
}
