import { runInNewContext } from 'node:vm';
import { ManualClock } from '@ds/clock/memory';
import { runDetached, runPolling, type TraceContext } from '@ds/internal';
import {
  context,
  createTraceState,
  propagation,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
} from '@opentelemetry/api';
import { suppressTracing, W3CTraceContextPropagator } from '@opentelemetry/core';
import { describe, expect, it } from 'vitest';
import { operate } from '../operate.ts';
import { startSdk, startTelemetry } from '../sdk.ts';

const CALL = { name: 'echo', self: 'a', peer: 'b' };
const JOB = { kind: 'queue', destination: 'mail', count: 1 };
const send = async (): Promise<TraceContext> => (await operate('broker:send', JOB))!;

describe('a request', () => {
  it('is a client span with a server span as its child', async () => {
    const sdk = startSdk();
    startTelemetry();
    const sent = await sdk.inSpan(() => operate('transport:request', CALL));
    await operate('transport:serve', CALL, undefined, [sent!]);
    const [client, server] = sdk.spans('echo');
    expect([client!.kind, server!.kind]).toEqual([SpanKind.CLIENT, SpanKind.SERVER]);
    expect(client!.parentSpanContext).toEqual(sdk.spans('test')[0]!.spanContext());
    expect(server!.parentSpanContext).toMatchObject({
      spanId: client!.spanContext().spanId,
      isRemote: true,
    });
    expect(client!.attributes).toEqual({
      'rpc.system.name': 'ds',
      'rpc.method': 'echo',
      'ds.node': 'a',
      'ds.peer': 'b',
    });
    expect(client!.status.code).toBe(SpanStatusCode.UNSET);
  });

  it('outside a trace is measured, but has no span and sends no context', async () => {
    const sdk = startSdk();
    startTelemetry();
    expect(await operate('transport:request', CALL)).toBeUndefined();
    expect(sdk.spans()).toEqual([]);
    expect(await sdk.values('rpc.client.call.duration', { 'rpc.method': 'echo' })).toEqual([1]);
  });

  it.each([[[]], [[{ traceparent: 'malformed' }]]])(
    'with the causes %j is served outside the ambient trace',
    async (causes) => {
      const sdk = startSdk();
      startTelemetry();
      const active = await sdk.inSpan(() =>
        operate('transport:serve', CALL, () => trace.getActiveSpan(), causes),
      );
      expect(active).toBeUndefined();
      expect(sdk.spans('echo')).toEqual([]);
    },
  );

  it('of an unsampled trace keeps the receiver from starting its own', async () => {
    const sdk = startSdk();
    startTelemetry();
    const parent = trace.setSpanContext(ROOT_CONTEXT, {
      traceId: 'a'.repeat(32),
      spanId: 'b'.repeat(16),
      traceFlags: 0,
    });
    const sent = await context.with(parent, () => operate('transport:request', CALL));
    expect(sent!.traceparent).toMatch(/^00-a{32}-\w{16}-00$/);
    await operate('transport:serve', CALL, send, [sent!]);
    expect(sdk.spans()).toEqual([]);
  });
});

describe('a message handler', () => {
  it('is the child of its one cause, and links to it', async () => {
    const sdk = startSdk();
    startTelemetry();
    await operate('broker:process', { ...JOB, id: '7', attempt: 2 }, undefined, [await send()]);
    const { spanId } = sdk.spans('send mail')[0]!.spanContext();
    const [span] = sdk.spans('process mail');
    expect(span).toMatchObject({
      kind: SpanKind.CONSUMER,
      parentSpanContext: { spanId },
      links: [{ context: { spanId } }],
    });
    expect(span!.attributes).toMatchObject({ 'messaging.message.id': '7', 'ds.attempt': 2 });
    expect(span!.attributes).not.toHaveProperty(['messaging.batch.message_count']);
  });

  it('of several causes starts a trace that links to them', async () => {
    const sdk = startSdk();
    startTelemetry();
    const causes = [await send(), await send()];
    await sdk.inSpan(() =>
      operate('broker:process', { ...JOB, count: 3, partition: 0 }, undefined, causes),
    );
    const [span] = sdk.spans('process mail');
    expect(span!.parentSpanContext).toBeUndefined();
    expect(span!.links.map((link) => link.context.spanId)).toEqual(
      sdk.spans('send mail').map((sent) => sent.spanContext().spanId),
    );
    expect(span!.attributes).toMatchObject({
      'messaging.batch.message_count': 3,
      'messaging.destination.partition.id': '0',
    });
    expect(await sdk.values('messaging.client.consumed.messages')).toEqual([3]);
  });
});

it.each([
  [Object.assign(new Error('text'), { code: 'KV_CONFLICT' }), 'KV_CONFLICT'],
  [Object.assign(new RangeError('text'), { code: 'free text' }), 'RangeError'],
  [new (class Declined extends Error {})(), 'Declined'],
  [AbortSignal.abort().reason, 'AbortError'],
  [Object.assign(new Error('text'), { name: 'error', code: '23505' }), '23505'],
  [Object.assign(new (class DatabaseError extends Error {})(), { name: 'error' }), 'DatabaseError'],
  [runInNewContext('new TypeError("text")'), 'TypeError'],
  ['text', '_OTHER'],
  [undefined, '_OTHER'],
])('the failure %s has the type %s in the span and the metric', async (error, type) => {
  const sdk = startSdk();
  startTelemetry();
  await expect(operate('cache:load', {}, () => Promise.reject(error))).rejects.toBe(error);
  const [span] = sdk.spans();
  expect(span!.status).toEqual({ code: SpanStatusCode.ERROR });
  expect(span!.attributes).toEqual({ 'error.type': type });
  expect(await sdk.values('ds.cache.load.duration', { 'error.type': type })).toEqual([1]);
});

it('a duration is recorded in seconds', async () => {
  const sdk = startSdk();
  const clock = new ManualClock();
  startTelemetry({ clock });
  await operate('kv:call', { method: 'get', namespace: 'shop' }, () => clock.advance(250));
  expect((await sdk.collect()).get('db.client.operation.duration')).toMatchObject({
    descriptor: { unit: 's' },
    dataPoints: [
      { value: { sum: 0.25 }, attributes: { 'db.operation.name': 'get', 'db.namespace': 'shop' } },
    ],
  });
});

it.each([
  [undefined, 0],
  [false, 1],
])('with requireParentSpan %s, a Kv call starts %i traces', async (requireParentSpan, traces) => {
  const sdk = startSdk();
  startTelemetry({ requireParentSpan });
  await operate('kv:call', { method: 'get' });
  expect(sdk.spans()).toHaveLength(traces);
});

it('shared work leaves the trace of its caller, and is not recorded', async () => {
  const sdk = startSdk();
  startTelemetry();
  expect(await sdk.inSpan(() => runDetached(() => trace.getActiveSpan()))).toBeUndefined();
  expect([sdk.spans().length, (await sdk.collect()).size]).toEqual([1, 0]);
});

it('deferred sends are counted separately', async () => {
  const sdk = startSdk();
  startTelemetry();
  await send();
  await operate('broker:send', { ...JOB, count: 5, deferred: true });
  const deferred = { 'ds.broker.deferred': true };
  expect(await sdk.values('messaging.client.sent.messages', deferred)).toEqual([5]);
});

it('suppressed tracing makes no span and no context', async () => {
  const sdk = startSdk();
  startTelemetry();
  expect(await context.with(suppressTracing(ROOT_CONTEXT), send)).toBeUndefined();
  expect(sdk.spans()).toEqual([]);
});

describe('work that inherited the context of a finished span', () => {
  it("leaves the application's trace after a second", async () => {
    const sdk = startSdk();
    const clock = new ManualClock();
    startTelemetry({ clock });
    const span = sdk.tracer.startSpan('request', { startTime: new Date(1e12) });
    span.end(new Date(1e12));
    await context.with(trace.setSpan(ROOT_CONTEXT, span), async () => {
      clock.setWall(1e12 + 900);
      expect((await send()).traceparent).toContain(span.spanContext().traceId);
      clock.setWall(1e12 + 1100);
      expect((await send()).traceparent).not.toContain(span.spanContext().traceId);
      expect(await operate('transport:request', CALL)).toBeUndefined();
    });
  });

  it('leaves an unsampled trace too', async () => {
    const sdk = startSdk();
    const clock = new ManualClock();
    startTelemetry({ clock });
    const unsampled = { traceparent: `00-${'a'.repeat(32)}-${'b'.repeat(16)}-00` };
    const inherited = await operate('transport:serve', CALL, () => context.active(), [unsampled]);
    clock.advance(1100);
    await context.with(inherited, send);
    expect(sdk.spans('send mail')).toHaveLength(1);
  });
});

describe('a stored context', () => {
  const withBaggage = (value: string) =>
    propagation.setBaggage(ROOT_CONTEXT, propagation.createBaggage({ user: { value } }));
  const receivedUser = (cause: TraceContext) =>
    operate('broker:process', JOB, () => propagation.getActiveBaggage()?.getEntry('user')?.value, [
      cause,
    ]);

  it('neither carries nor delivers baggage by default', async () => {
    startSdk();
    startTelemetry();
    const sent = await context.with(withBaggage('ada'), send);
    expect(Object.keys(sent)).toEqual(['traceparent']);
    expect(await receivedUser({ ...sent, baggage: 'user=ada' })).toBeUndefined();
  });

  it('carries baggage on request, unless it is too long', async () => {
    startSdk();
    startTelemetry({ includeBaggage: true });
    expect(await receivedUser(await context.with(withBaggage('ada'), send))).toBe('ada');
    expect(Object.keys(await context.with(withBaggage('x'.repeat(2000)), send))).toEqual([
      'traceparent',
    ]);
  });

  it('carries baggage on request also outside a trace', async () => {
    startSdk();
    startTelemetry({ includeBaggage: true });
    const sent = await context.with(withBaggage('ada'), () => operate('transport:request', CALL));
    expect(sent).toEqual({ baggage: 'user=ada' });
    expect(await receivedUser(sent!)).toBe('ada');
    expect(await operate('transport:request', CALL)).toBeUndefined();
  });

  it('has no baggage of a request that ended long ago', async () => {
    startSdk();
    const clock = new ManualClock();
    startTelemetry({ clock, includeBaggage: true });
    const inherited = await context.with(withBaggage('ada'), () =>
      operate('cache:load', {}, () => context.active()),
    );
    clock.advance(1100);
    expect(Object.keys(await context.with(inherited, send))).toEqual(['traceparent']);
  });

  it('keeps the tracestate', async () => {
    startSdk();
    startTelemetry();
    const parent = {
      traceId: 'a'.repeat(32),
      spanId: 'b'.repeat(16),
      traceFlags: 1,
      traceState: createTraceState('vendor=1'),
    };
    const sent = await context.with(trace.setSpanContext(ROOT_CONTEXT, parent), send);
    expect(sent.tracestate).toBe('vendor=1');
  });
});

describe('instrument()', () => {
  it('uses providers and a propagator that are registered later', async () => {
    startTelemetry();
    expect(await send()).toBeUndefined();
    const sdk = startSdk();
    expect(await send()).toHaveProperty('traceparent');
    expect(sdk.spans()).toHaveLength(1);
    expect(await sdk.values('messaging.client.sent.messages')).toEqual([1]);
  });

  it('works without any global registration', async () => {
    const sdk = startSdk({}, false);
    const { tracerProvider, meterProvider } = sdk;
    startTelemetry({ tracerProvider, meterProvider, propagator: new W3CTraceContextPropagator() });
    expect((await send()).traceparent).toContain(sdk.spans()[0]!.spanContext().spanId);
    expect(await sdk.values('messaging.client.sent.messages')).toEqual([1]);
  });

  it('records each operation once when it is called twice, until both are closed', async () => {
    const sdk = startSdk();
    const [first, second] = [startTelemetry(), startTelemetry()];
    await send();
    second.close();
    second.close();
    await send();
    first.close();
    await send();
    expect(sdk.spans()).toHaveLength(2);
    expect(await sdk.values('messaging.client.sent.messages')).toEqual([2]);
  });

  it('ends a span that was open when it was closed', async () => {
    const sdk = startSdk();
    const telemetry = startTelemetry();
    await operate('cache:load', {}, () => telemetry.close());
    expect(sdk.spans()).toHaveLength(1);
  });

  it('bounds span names and metric attributes, but not span attributes', async () => {
    const sdk = startSdk();
    const telemetry = startTelemetry();
    for (let i = 0; i < 210; i++) await operate('broker:send', { ...JOB, destination: `q${i}` });
    expect(await sdk.values('messaging.client.sent.messages')).toHaveLength(201);
    expect(sdk.spans('send').at(-1)!.attributes['messaging.destination.name']).toBe('q209');
    expect(telemetry.status().overflows).toBe(10);
  });
});

it('a poll starts no trace and joins none, also in another instrumentation', async () => {
  const sdk = startSdk();
  startTelemetry({ requireParentSpan: false });
  const poll = () =>
    runPolling(async () => {
      await operate('kv:call', { method: 'get' });
      trace.getTracer('pg').startSpan('query').end();
    });
  await poll();
  expect(sdk.spans()).toEqual([]);
  await sdk.inSpan(poll);
  expect(sdk.spans()).toHaveLength(1);
});
