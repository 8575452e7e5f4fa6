/** Messages and jobs carry their producer's trace context to their handlers. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { readFileSync } from 'node:fs';
import { ManualClock } from '@ds/clock/memory';
import { Tracer } from '@ds/internal/tracer';
import { type Journal, type JournalRecord, openJournal, type StreamWrite } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type Broker, openBroker, type Queue } from '../../src/index.ts';

const [SEND, PROCESS] = ['ds:broker:send', 'ds:broker:process'];
const QUIET = { onError: () => {} };
const LONG_TRACE = 'x'.repeat(1_000);
const range = (length: number) => Array.from({ length }, (_, i) => i);

async function setUp({ channels = [SEND, PROCESS], maxAppendBytes = Infinity } = {}) {
  const tracer = new Tracer(...channels);
  const clock = new ManualClock({ wallMs: 1_000_000 });
  const journal = await openJournal({ store: new MemoryStore(), clock });
  /** The trace in which each append was made. */
  const appendTraces: (string | undefined)[] = [];
  const append: Journal['append'] = async (writes, options) => {
    appendTraces.push(tracer.current);
    if (JSON.stringify(writes).length > maxAppendBytes) throw new RangeError('too large');
    return journal.append(writes, options);
  };
  const limited = new Proxy(journal, {
    get(target, name: keyof Journal) {
      const member = name === 'append' ? append : target[name];
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
  const close = (broker: Broker) => Promise.all([broker.close(), clock.run(100)]);
  const open = async () => {
    const broker = await openBroker({ journal: limited, clock });
    onTestFinished(async () => void (await close(broker)));
    return broker;
  };
  const records = async (stream?: string) => {
    const all: JournalRecord[] = [];
    for await (const page of journal.read(stream ? { stream } : {})) all.push(...page);
    return all;
  };
  /** Runs a worker inside another trace, and returns each job's data with its trace. */
  const drain = async (queue: Queue) => {
    const seen: unknown[] = [];
    const handler = ({ data }: { data: unknown }) => void seen.push([data, tracer.current]);
    tracer.run('worker', () => queue.work(handler, { concurrency: 100 }));
    await clock.run(1_000);
    return seen;
  };
  const broker = await open();
  return { tracer, clock, journal, broker, open, close, records, drain, appendTraces };
}

describe('a topic', () => {
  it('gives a batch the distinct contexts of its messages, after a restart', async () => {
    const { tracer, clock, broker, open, close } = await setUp();
    const topic = await broker.topic('t');
    await tracer.run('one', () => topic.publish([{ value: 1 }, { value: 2 }]));
    await topic.publish({ value: 3 });
    await tracer.run('two', () => topic.publish({ key: 'k', value: 4 }));
    await close(broker);
    const seen: unknown[] = [];
    (await (await open()).topic('t')).consume('g', (messages) => seen.push(...messages));
    await clock.run(1_000);
    const facts = { kind: 'topic', destination: 't' };
    expect(tracer.spans(SEND).map((span) => span.facts)).toEqual([
      { ...facts, count: 2 },
      { ...facts, count: 1 },
      { ...facts, count: 1, key: 'k' },
    ]);
    expect(tracer.spans(PROCESS)).toEqual([
      {
        facts: { ...facts, group: 'g', partition: 0, offset: 1, count: 4 },
        causes: [{ trace: 'one' }, { trace: 'two' }],
        trace: 'one',
        outcome: { failed: false },
      },
    ]);
    expect(seen[0]).toEqual({ partition: 0, offset: 1, value: 1, timestamp: 1_000_000 });
  });

  it('continues a trace through retries and the output of a handler', async () => {
    const { tracer, clock, broker, records, drain } = await setUp();
    const [input, output] = [await broker.topic('in'), await broker.topic('out')];
    const queue = await broker.queue('q');
    await tracer.run('one', () => input.publish({ value: 1 }));
    let attempts = 0;
    input.consume(
      'g',
      (_, context) => {
        context.publish(output, { value: 2 });
        context.publish(queue, [{ data: 3 }]);
        if (++attempts === 1) throw new Error('failed');
      },
      QUIET,
    );
    await clock.run(1_000);
    const outcomes = tracer.spans(PROCESS).map(({ trace, outcome }) => [trace, outcome?.failed]);
    expect(outcomes).toEqual([
      ['one', true],
      ['one', false],
    ]);
    expect(await records('ds-topic/out/0')).toMatchObject([
      { metadata: { trace: { trace: 'one' } } },
    ]);
    expect(await drain(queue)).toEqual([[3, 'one']]);
  });
});

describe('a queue', () => {
  it('runs each job in its own trace, whichever way it was added', async () => {
    const { tracer, journal, broker, open, close, drain, appendTraces } = await setUp();
    const queue = await broker.queue('q');
    await Promise.all([
      tracer.run('one', () => queue.add(1)),
      tracer.run('two', () => queue.addMany([{ data: 2 }])),
      queue.add(3),
    ]);
    await tracer.run('four', () => queue.add(4, { deduplicationId: 'd', key: 'k' }));
    await tracer.run('duplicate', () => queue.add(4, { deduplicationId: 'd' }));
    await journal.append(tracer.run('five', () => queue.writes([{ data: 5 }])));
    await close(broker);
    expect(await drain(await (await open()).queue('q'))).toEqual([
      [1, 'one'],
      [2, 'two'],
      [3, undefined],
      [4, 'four'],
      [5, 'five'],
    ]);
    const facts = { kind: 'queue', destination: 'q', count: 1 };
    expect(tracer.spans(SEND).at(-1)?.facts).toEqual({ ...facts, deferred: true });
    const id = expect.any(String);
    expect(tracer.spans(PROCESS)[3]?.facts).toEqual({ ...facts, id, attempt: 1, key: 'k' });
    // Appends are shared between callers.
    expect(new Set(appendTraces)).toEqual(new Set([undefined]));
  });

  it('keeps the context through retries and a dead letter', async () => {
    const { tracer, clock, broker } = await setUp();
    const queue = await broker.queue('q', { maxAttempts: 2, backoff: { initialMs: 10 } });
    const id = await tracer.run('one', () => queue.add(1));
    queue.work(() => Promise.reject(new Error('failed')), QUIET);
    await clock.run(100);
    expect(await tracer.run('operator', () => queue.retry(id))).toBe(true);
    await clock.run(100);
    const spans = tracer.spans(PROCESS);
    expect(spans.map(({ facts }) => facts.attempt)).toEqual([1, 2, 1, 2]);
    for (const span of spans)
      expect(span).toMatchObject({ trace: 'one', outcome: { failed: true } });
  });

  it('keeps the context through spilling and compaction', async () => {
    const { tracer, clock, broker, open, close, records, drain } = await setUp();
    const queue = await broker.queue('q', { cacheBytes: 1 });
    await tracer.run('one', () => queue.add('old', { delayMs: 1_000 }));
    queue.work(() => {});
    for (const _ of range(12)) {
      await queue.add('x'.repeat(200_000));
      await clock.run(1);
    }
    await close(broker);
    const copies = (await records('ds-queue/q')).filter(({ data }) =>
      JSON.stringify(data).includes('old\\"'),
    );
    expect(copies.length).toBeGreaterThan(1);
    for (const { data } of copies)
      expect(JSON.stringify(data)).toContain('"trace":{"trace":"one"}');
    const reopened = await (await open()).queue('q', { cacheBytes: 1 });
    expect(await drain(reopened)).toEqual([['old', 'one']]);
  });
});

describe('stored contexts', () => {
  it('are absent without a subscriber', async () => {
    const { tracer, journal, broker, records, drain } = await setUp({ channels: [] });
    const [topic, queue] = [await broker.topic('t'), await broker.queue('q')];
    await tracer.run('one', async () => {
      await topic.publish({ value: 1 });
      await queue.add(1);
      await journal.append([...topic.writes({ value: 2 }), ...queue.writes([{ data: 2 }])]);
    });
    expect(await drain(queue)).toHaveLength(2);
    expect(JSON.stringify(await records())).not.toMatch(/trace|metadata/);
  });

  it('are left out of an append that is too large with them', async () => {
    const { tracer, clock, broker, records } = await setUp({ maxAppendBytes: 5_000 });
    const [input, output] = [await broker.topic('in'), await broker.topic('out')];
    const queue = await broker.queue('q');
    const messages = range(10).map((value) => ({ value }));
    const errors: unknown[] = [];
    await tracer.run(LONG_TRACE, async () => {
      await output.publish(messages);
      await queue.addMany(range(10).map((data) => ({ data })));
      await queue.addMany(range(10).map((data) => ({ data, deduplicationId: `${data}` })));
      await input.publish({ value: 0 });
    });
    input.consume(
      'g',
      (_, context) => {
        context.publish(output, messages);
        context.publish(queue, messages);
      },
      { onError: (error) => errors.push(error) },
    );
    await clock.run(1_000);
    expect(errors).toEqual([]);
    expect(await queue.counts()).toMatchObject({ waiting: 30 });
    const metadata = (await records('ds-topic/out/0')).map((record) => record.metadata);
    expect(metadata).toEqual(range(20).map(() => undefined));
    const tooLarge = tracer.run('one', () => output.publish({ value: 'x'.repeat(5_000) }));
    await expect(tooLarge).rejects.toMatchObject({ code: 'BROKER_TOO_LARGE' });
  });

  it('are left out of writes that are near the limit of an append', async () => {
    const { tracer, broker } = await setUp();
    const [topic, queue] = [await broker.topic('t'), await broker.queue('q')];
    const messages = range(1_000).map((value) => ({ value }));
    const largest = { value: new Uint8Array(960 * 1024) };
    const writes = tracer.run(LONG_TRACE, () => [
      topic.writes(messages),
      topic.writes(largest),
      queue.writes(messages),
    ]);
    for (const [write] of writes) {
      expect(write?.records[0]?.metadata).toBeUndefined();
      if (write?.stream === 'ds-inbox/q') expect(JSON.stringify(write)).not.toContain('trace');
    }
  });

  it('are read from format 1, and ignored if malformed', async () => {
    const { tracer, clock, journal, broker, drain } = await setUp();
    const golden = readFileSync(new URL('../golden/contexts-1.json', import.meta.url), 'utf8');
    await journal.append(JSON.parse(golden) as StreamWrite[]);
    (await broker.topic('t')).consume('g', () => {}, { batchSize: 1 });
    await clock.run(1_000);
    const traceparent = '00-11111111111111111111111111111111-2222222222222222-01';
    expect(await drain(await broker.queue('q'))).toHaveLength(3);
    const causes = tracer.spans(PROCESS).map((span) => span.causes);
    expect(causes).toEqual([[{ traceparent }], [], [{ traceparent }], [{ traceparent }], []]);
  });
});

describe('an observed worker', () => {
  it('fails the operation of a handler that outlives its lease', async () => {
    const { tracer, clock, broker } = await setUp();
    const queue = await broker.queue('q', { leaseMs: 1_000, maxAttempts: 1 });
    await queue.add(1);
    queue.work(() => new Promise(() => {}), QUIET);
    await clock.run(1_500);
    expect(tracer.spans(PROCESS).map((span) => span.outcome)).toMatchObject([
      { failed: true, error: { code: 'BROKER_LEASE_EXPIRED' } },
    ]);
  });

  it('completes a synchronous job although the next one blocks the thread', async () => {
    const { clock, broker } = await setUp();
    const queue = await broker.queue('q', { leaseMs: 1_000, maxAttempts: 1 });
    const ids = await queue.addMany([{ data: 'quick' }, { data: 'blocking' }]);
    const expired: unknown[] = [];
    const monotonic = clock.monotonic.bind(clock);
    const handler = ({ data }: { data: unknown }): void => {
      if (data === 'blocking') clock.monotonic = () => monotonic() + 2_000;
    };
    queue.work(handler, { concurrency: 2, onError: (_, id) => void expired.push(id) });
    await clock.run(100);
    expect(expired).toEqual([ids[1]]);
  });

  it("has no caller's async context, like an unobserved one", async () => {
    const { clock, broker } = await setUp();
    const tenant = new AsyncLocalStorage<string>();
    onTestFinished(() => tenant.disable());
    const topic = await broker.topic('t');
    await topic.publish({ value: 1 });
    const seen: unknown[] = [];
    tenant.run('acme', () => topic.consume('g', () => void seen.push(tenant.getStore())));
    await clock.run(1_000);
    expect(seen).toEqual([undefined]);
  });
});
