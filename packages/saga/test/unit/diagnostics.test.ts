/** Diagnostics channels, and the trace context that is stored with a saga. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Operation, OperationOutcome } from '@ds/internal';
import { type Journal, type JournalRecord, openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it, onTestFinished } from 'vitest';
import { choreography, NonRetryableError, type Sagas, saga } from '../../src/index.ts';
import { SharedIndex } from '../shared-index.ts';
import { errorOf, Fixture } from './fixture.ts';

type Facts = Readonly<Record<string, unknown>>;

interface Span {
  readonly name: string;
  readonly parent: string | undefined;
  readonly facts: Facts;
  outcome?: OperationOutcome;
}

function listen<Message>(event: string, listener: (message: Message) => void): void {
  subscribe(`ds:saga:${event}`, listener as never);
  onTestFinished(() => void unsubscribe(`ds:saga:${event}`, listener as never));
}

/** A minimal tracer, whose context is the span's name. */
function tracer(padding = '') {
  const active = new AsyncLocalStorage<string>();
  onTestFinished(() => active.disable());
  const spans: Span[] = [];
  const record = ({ facts, causes, observe }: Operation<Facts>): void => {
    const { action, sagaId, path, attempt } = facts;
    const name = action ? `${action} ${sagaId}/${path} ${attempt}` : `start ${sagaId}`;
    const span: Span = { name, parent: causes ? causes[0]?.name : active.getStore(), facts };
    spans.push(span);
    observe({
      context: { name, padding },
      run: (work) => active.run(name, work),
      end: (outcome) => void Object.assign(span, { outcome }),
    });
  };
  listen('start', record);
  listen('step', record);
  const tree = (): string[] => spans.map(({ name, parent }) => `${name} < ${parent ?? 'none'}`);
  return { active, spans, tree };
}

function recordEvents(): Facts[] {
  const events: Facts[] = [];
  for (const type of ['ended', 'parked', 'retry', 'takeover']) {
    listen<Facts>(type, (facts) => events.push({ type, ...facts }));
  }
  return events;
}

async function recordsOf(journal: Journal): Promise<JournalRecord[]> {
  const records: JournalRecord[] = [];
  for await (const page of journal.read({})) records.push(...page);
  return records;
}

const step = { run: () => {}, compensate: () => {} };
const refuse = (): never => {
  throw new NonRetryableError('refused');
};
const waiting = saga('order').signal('paid').step('ship', step);
const shop = choreography<string>('shop', { timeoutMs: 60_000 })
  .service('stock', { on: 'started', emits: 'reserved', ...step })
  .service('payment', { on: 'reserved', emits: 'paid', ...step, run: refuse });

describe('the trace of a saga', () => {
  it('includes its children', async () => {
    const { active, tree } = tracer();
    const parcel = saga('parcel', (ctx) => ctx.step('pack', step));
    const order = saga('order', (ctx) => ctx.child('box', parcel, undefined, { compensate: null }));
    const place = new Fixture({ sagas: [order, parcel] });
    const sagas = await place.open();
    await place.until(active.run('request', () => sagas.start(order, 'o')));
    await place.until(sagas.result('o'));
    expect(tree()).toEqual([
      'start o < request',
      expect.stringMatching(/^run o\/box.* 1 < start o$/),
      expect.stringMatching(/^start o\/box < run o\/box/),
      'run o/box/pack 1 < start o/box',
    ]);
  });

  it('has every attempt and compensation, across restarts and a manual retry', async () => {
    const { active, spans, tree } = tracer();
    const events = recordEvents();
    const scopes: unknown[] = [];
    let isFixed = false;
    const order = saga('order')
      .transaction('book', {
        run: () => void scopes.push(active.getStore()),
        compensate: () => (isFixed ? undefined : refuse()),
      })
      .step('pay', {
        ...step,
        run: async ({ attempt }) => {
          await undefined;
          scopes.push(active.getStore());
          if (attempt === 1) throw new Error('busy');
          return scopes.length === 3 ? new Promise<void>(() => {}) : refuse();
        },
      })
      .signal('note');
    const place = new Fixture({ sagas: [order] });
    let sagas = await place.open();
    await place.until(active.run('request', () => sagas.start(order, 'o')));
    await place.clock.run(1_000);
    // A later record, from which the next worker infers that the second attempt has started.
    await place.until(sagas.signal('o', 'note'));
    sagas = await place.open();
    expect((await errorOf(place.until(sagas.result('o')))).code).toBe('SAGA_PARKED');
    isFixed = true;
    await place.until(active.run('operator', () => sagas.retry('o')));
    await expect(place.until(sagas.result('o'))).rejects.toMatchObject({
      code: 'SAGA_COMPENSATED',
    });

    expect(tree()).toEqual([
      'start o < request',
      'run o/book 1 < start o',
      'run o/pay 1 < start o',
      'run o/pay 2 < start o',
      'run o/pay 3 < start o',
      'compensate o/pay 1 < start o',
      'compensate o/book 1 < start o',
      'compensate o/book 2 < start o',
    ]);
    expect(scopes).toEqual(spans.slice(1, 5).map(({ name }) => name));
    const failed = spans.map(({ outcome }) => outcome?.failed);
    expect(failed).toEqual([false, false, true, undefined, true, false, true, false]);
    const facts = { saga: 'order', sagaId: 'o' };
    expect(events).toEqual([
      { type: 'retry', ...facts, step: 'pay', action: 'run', delayMs: 50 },
      { type: 'takeover', ...facts },
      { type: 'parked', ...facts, step: 'book', reason: 'compensate' },
      { type: 'ended', ...facts, outcome: 'compensated', durationMs: expect.any(Number) },
    ]);
  });

  it('continues in the worker that takes over', async () => {
    const { tree } = tracer();
    const place = new Fixture({ sagas: [waiting], leaseMs: 300 });
    const index = new SharedIndex(place.store);
    const inner = await openJournal({ store: place.store, clock: place.clock });
    const join = (): Promise<Sagas> => {
      const get = (_: Journal, key: keyof Journal): unknown => {
        return typeof inner[key] === 'function' ? inner[key].bind(inner) : inner[key];
      };
      return place.openBeside({ journal: new Proxy(inner, { get } as never), index });
    };
    const [first, second] = [await join(), await join()];
    await place.until(first.start(waiting, 'o'));
    await place.until(first.close());
    await place.until(second.signal('o', 'paid'));
    await place.until(second.result('o'));
    expect(tree()).toEqual(['start o < none', 'run o/ship 1 < start o']);
  });

  it('is that of the first start, even if that was not traced', async () => {
    const place = new Fixture({ sagas: [waiting] });
    const sagas = await place.open();
    await place.until(sagas.start(waiting, 'o'));
    const { active, spans, tree } = tracer();
    await place.until(active.run('repeat', () => sagas.startByName('order', 'o')));
    await errorOf(place.until(sagas.start(waiting, 'o', 'other input' as never)));
    await place.until(active.run('payment', () => sagas.signal('o', 'paid')));
    await place.until(sagas.result('o'));
    expect(tree()).toEqual(['start o < repeat', 'start o < none', 'run o/ship 1 < none']);
    expect(spans[0]!.outcome).toEqual({ failed: false, facts: { isNew: false } });
    expect(spans[1]!.outcome).toMatchObject({ error: { code: 'SAGA_ID_TAKEN' } });
  });

  it('survives unloading, the cache of long sagas, and new rounds', async () => {
    const { spans } = tracer();
    const batch = saga('batch')
      .parallel('lines', saga<number>('line').step('pack', step), () => Array(20).fill(0))
      .sleep('rest', 10)
      .step('bill', step)
      .signal('again')
      .continueAsNew(() => undefined);
    const place = new Fixture({ sagas: [batch] });
    await place.until((await place.open()).start(batch, 'b'));
    await place.clock.run(100);
    await place.until((await place.open()).signal('b', 'again'));
    await place.open();
    await place.clock.run(100);
    const attempts = spans.slice(1);
    expect(new Set(attempts.map(({ parent }) => parent))).toEqual(new Set(['start b']));
    expect(attempts[3]!.facts).toMatchObject({ step: 'lines/*/pack', path: 'lines/3/pack' });
    expect(attempts.at(-1)!.facts).toMatchObject({ step: 'bill', round: 2 });
  });

  it('includes the sagas that its steps and transactions start', async () => {
    const { tree } = tracer();
    const child = saga('child').step('work', step);
    const started: Promise<unknown>[] = [];
    const start = (id: string) => ({
      run: () => void started.push(sagas.start(child, id).then((run) => run.result())),
      compensate: null,
    });
    const parent = saga('parent').step('plain', start('a')).transaction('atomic', start('b'));
    const place = new Fixture({ sagas: [parent, child] });
    const sagas: Sagas = await place.open();
    await place.until(sagas.start(parent, 'p').then((run) => run.result()));
    await place.until(Promise.all(started));
    expect(tree().filter((line) => !line.endsWith('< start p'))).toEqual(
      expect.arrayContaining([
        'start a < run p/plain 1',
        'run a/work 1 < start a',
        'start b < run p/atomic 1',
        'run b/work 1 < start b',
      ]),
    );
  });

  it('is a new one for each scheduled start', async () => {
    const { active, spans } = tracer();
    const report = saga('report').step('write', step);
    const place = new Fixture({ sagas: [report] });
    const sagas = await place.open();
    const next = (ms: number): number => (Math.floor(ms / 1_000) + 1) * 1_000;
    await active.run('startup', async () => {
      await place.until(sagas.schedule(report, 'r', next));
      await place.clock.run(2_500);
    });
    const parents = spans.map(({ parent }) => parent);
    expect(parents).toEqual([undefined, spans[0]!.name, undefined, spans[2]!.name]);
  });

  it('follows the events of a choreography', async () => {
    const { active, spans, tree } = tracer();
    const place = new Fixture({ sagas: [shop] });
    const sagas = await active.run('startup', () => place.open());
    const run = await place.until(active.run('request', () => sagas.start(shop, 'o', 'tea')));
    await errorOf(place.until(run.result()));
    await place.clock.run(100);
    expect(tree().filter((line) => line.startsWith('start'))).toEqual([
      'start o < request',
      'start o:stock < run o/started 1',
      'start o:payment < run o:stock/emit 1',
    ]);
    expect(tree()).toContain('compensate o:stock/act 1 < start o:stock');
    expect(spans.filter(({ parent }) => parent === undefined)).toEqual([]);
  });
});

describe('the stored context', () => {
  it('is absent without a subscriber', async () => {
    const place = new Fixture({ sagas: [shop] });
    const journal = await openJournal({ store: place.store, clock: place.clock });
    const sagas = await place.open({ journal });
    await errorOf(place.until(sagas.start(shop, 'o', 'tea').then((run) => run.result())));
    const records = await recordsOf(journal);
    const kinds = records.map(({ stream, metadata }) => {
      return `${stream.split(/[:/]/)[0]} ${JSON.stringify(metadata)}`;
    });
    expect(new Set(kinds)).toEqual(
      new Set(['saga-outline undefined', 'saga undefined', 'saga-event {"choreography":"shop/1"}']),
    );
  });

  it('is ignored if it is malformed', async () => {
    const { tree } = tracer();
    const place = new Fixture({ sagas: [waiting] });
    const journal = await openJournal({ store: place.store, clock: place.clock });
    const data = { saga: 'order', version: 1, input: null, atMs: 0, by: 'other' };
    const records = [{ type: 'started', data, metadata: { trace: { name: 7 } } }];
    await place.until(journal.append([{ stream: 'saga:o', records }]));
    const sagas = await place.open({ journal });
    await place.until(sagas.signal('o', 'paid'));
    await place.until(sagas.result('o'));
    expect(tree()).toEqual(['run o/ship 1 < none']);
  });

  it('is left out of a record that would not fit with it', async () => {
    tracer('p'.repeat(900));
    const store = new MemoryStore({ maxValueBytes: 8_000 });
    const echo = choreography<string>('echo', { timeoutMs: 60_000 }).service('reply', {
      on: 'started',
      emits: 'replied',
      compensate: null,
      run: ({ input }) => input.length,
    });
    const place = new Fixture({ sagas: [echo] });
    const sagas = await place.open({ store });
    const run = await place.until(sagas.start(echo, 'o', 'x'.repeat(7_500)));
    expect(await place.until(run.result())).toEqual({ replied: 7_500 });
    const tooLarge = sagas.start(echo, 'p', 'x'.repeat(8_000));
    expect(await errorOf(place.until(tooLarge))).toBeInstanceOf(RangeError);
  });
});

it('reports a saga that no worker can run as parked, and then as abandoned', async () => {
  const timer = saga('timer').sleep('rest', 1_000);
  const place = new Fixture({ sagas: [timer] });
  await place.until((await place.open()).start(timer, 't'));
  const events = recordEvents();
  const sagas = await place.open({ sagas: [] });
  await place.clock.run(2_000);
  await place.until(sagas.abandon('t'));
  expect(events).toEqual([
    { type: 'parked', saga: 'timer', sagaId: 't', reason: 'stranded' },
    { type: 'ended', saga: 'timer', sagaId: 't', outcome: 'abandoned', durationMs: 2_000 },
  ]);
});

it.each(['stuck', 'closed'])('an attempt that never settles fails once it is %s', async (how) => {
  const { spans } = tracer();
  const run = (): Promise<void> => new Promise(() => {});
  const order = saga('order').step('pay', { ...step, run, timeoutMs: 1_000 });
  const place = new Fixture({ sagas: [order] });
  const sagas = await place.open();
  await place.until(sagas.start(order, 'o'));
  await place.clock.run(100);
  expect(spans[1]).not.toHaveProperty('outcome');
  if (how === 'stuck') await place.clock.run(3_000);
  else await place.until(sagas.close({ graceMs: 0 }));
  expect(spans[1]?.outcome).toMatchObject({ failed: true, error: expect.any(Error) });
  await place.until(sagas.close({ graceMs: 0 }));
});
