import { channel } from 'node:diagnostics_channel';
import { context, DiagLogLevel, diag, ROOT_CONTEXT } from '@opentelemetry/api';
import {
  AggregationTemporality,
  InMemoryMetricExporter,
  MeterProvider,
  PeriodicExportingMetricReader,
} from '@opentelemetry/sdk-metrics';
import {
  BatchSpanProcessor,
  InMemorySpanExporter,
  NoopSpanProcessor,
  SimpleSpanProcessor,
  type SpanExporter,
} from '@opentelemetry/sdk-trace';
import { describe, expect, it } from 'vitest';
import { EVENTS } from '../../src/event-table.ts';
import { OPERATIONS } from '../../src/operation-table.ts';
import { operate } from '../operate.ts';
import { startSdk, startTelemetry } from '../sdk.ts';

const broken = (): never => {
  throw new Error('broken');
};
const JOB = { destination: 'mail', count: 1 };
const send = (): Promise<string> => operate('broker:send', JOB, () => 'sent');

function captureDiag(write?: () => void, level = DiagLogLevel.ERROR): string[] {
  const lines: string[] = [];
  const log = write ?? ((line: string) => void lines.push(line));
  diag.setLogger({ error: log, warn: log, info: log, debug: log, verbose: log }, level);
  return lines;
}

describe('the work succeeds, and the failure is counted and logged, if', () => {
  const processor = (hook: string) => Object.assign(new NoopSpanProcessor(), { [hook]: broken });

  it.each([
    ['a sampler', { sampler: { shouldSample: broken } }],
    ['the start of a span processor', { spanProcessors: [processor('onStart')] }],
    ['the end of a span processor', { spanProcessors: [processor('onEnd')] }],
  ])('%s throws', async (_, config) => {
    const sdk = startSdk(config);
    const lines = captureDiag();
    const telemetry = startTelemetry();
    expect(await send()).toBe('sent');
    expect(telemetry.status().errors.tracing).toBe(1);
    expect(lines).toEqual(['@ds/otel: tracing error 1; some telemetry was lost']);
    expect(await sdk.values('messaging.client.sent.messages')).toEqual([1]);
  });

  it('a propagator throws', async () => {
    const sdk = startSdk();
    const telemetry = startTelemetry({
      propagator: { inject: broken, extract: broken, fields: broken },
    });
    expect(await operate('broker:process', JOB, undefined, [{ traceparent: 'x' }])).toBeUndefined();
    expect(telemetry.status().errors.propagation).toBe(2);
    expect(sdk.spans()).toHaveLength(1);
  });

  it('a meter provider throws', async () => {
    const sdk = startSdk();
    const telemetry = startTelemetry({ meterProvider: { getMeter: broken } });
    telemetry.observe('app', { status: () => ({}) });
    channel('ds:raft:compact').publish({ node: 'a' });
    expect(await send()).toBe('sent');
    expect(telemetry.status().errors.metrics).toBe(3);
    expect(sdk.spans()).toHaveLength(1);
  });

  it.each(['before', 'after'])('a context manager throws %s the work', async (when) => {
    startSdk({}, false);
    const run = (_: unknown, work: () => unknown) => {
      if (when === 'after') work();
      broken();
    };
    const manager = { active: () => ROOT_CONTEXT, with: run, disable() {} };
    context.setGlobalContextManager(manager as never);
    const telemetry = startTelemetry();
    let calls = 0;
    expect(await operate('cache:load', {}, () => ++calls)).toBe(1);
    await expect(operate('cache:load', {}, () => JSON.parse(`${++calls}{`))).rejects.toThrow(
      SyntaxError,
    );
    expect(calls).toBe(2);
    expect(telemetry.status().errors.tracing).toBeGreaterThan(0);
  });

  it('the logger throws too', async () => {
    startSdk({ sampler: { shouldSample: broken } });
    captureDiag(broken);
    const telemetry = startTelemetry();
    expect(await send()).toBe('sent');
    expect(telemetry.status().errors).toMatchObject({ tracing: 1, logger: 1 });
  });
});

it.each([
  ['no SDK', false, false, ['tracer provider']],
  ['an unregistered provider', false, true, ['context manager', 'propagator']],
  ['a registered provider', true, false, []],
])('with %s, each missing part is logged once', async (_, isGlobal, isPassed, missing) => {
  const { tracerProvider } = startSdk({}, isGlobal);
  const lines = captureDiag(undefined, DiagLogLevel.WARN);
  startTelemetry(isPassed ? { tracerProvider } : {});
  await send();
  await send();
  expect(lines.map((line) => /no (.+) is registered/.exec(line)?.[1])).toEqual(missing);
});

it('a persistent failure does not flood the log', async () => {
  startSdk({ sampler: { shouldSample: broken } });
  const lines = captureDiag();
  const telemetry = startTelemetry();
  for (let i = 0; i < 100; i++) await send();
  expect([telemetry.status().errors.tracing, lines.length]).toEqual([100, 7]);
});

it('a malformed message on any channel is counted instead of thrown', () => {
  startSdk();
  const telemetry = startTelemetry();
  const names = Object.keys({ ...EVENTS, ...OPERATIONS });
  for (const name of names) channel(name).publish(null);
  expect(telemetry.status().errors.message).toBe(names.length);
});

describe('an exporter that throws', () => {
  const exporterOf = (send: SpanExporter['export']): SpanExporter => ({
    export: send,
    shutdown: async () => {},
  });

  it('is caught and logged by the SDK', async () => {
    const sdk = startSdk({
      spanProcessors: [new SimpleSpanProcessor({ exporter: exporterOf(broken) })],
    });
    const lines = captureDiag();
    startTelemetry();
    expect(await send()).toBe('sent');
    await expect.poll(() => lines.join(), { timeout: 60_000 }).toContain('broken');
    expect(sdk.spans()).toHaveLength(1);
  });

  it.each<[string, SpanExporter['export']]>([
    ['synchronously', broken],
    ['asynchronously', async () => broken()],
    ['through its result', (_, done) => done({ code: 1, error: new Error('broken') })],
  ])('%s is counted by guardExporter', async (_, fail) => {
    const telemetry = startTelemetry();
    const processor = new BatchSpanProcessor({
      exporter: telemetry.guardExporter(exporterOf(fail)),
    });
    startSdk({ spanProcessors: [processor] });
    expect(await send()).toBe('sent');
    await expect(processor.forceFlush()).rejects.toThrow('broken');
    expect(telemetry.status().errors.export).toBe(1);
  });
});

it('guardExporter passes spans, metrics and other methods through', async () => {
  const telemetry = startTelemetry();
  const spans = telemetry.guardExporter(new InMemorySpanExporter());
  const exporter = telemetry.guardExporter(
    new InMemoryMetricExporter(AggregationTemporality.DELTA),
  );
  const reader = new PeriodicExportingMetricReader({ exporter });
  startSdk({ spanProcessors: [new SimpleSpanProcessor({ exporter: spans })] });
  startTelemetry({ meterProvider: new MeterProvider({ readers: [reader] }) });
  await send();
  await reader.shutdown();
  expect(spans.getFinishedSpans()).toHaveLength(1);
  expect(exporter.getMetrics()[0]!.scopeMetrics[0]!.metrics[0]!.aggregationTemporality).toBe(
    AggregationTemporality.DELTA,
  );
  expect(telemetry.status().errors.export).toBe(0);
});
