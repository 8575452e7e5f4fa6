/** Concurrent calls for one saga must not interfere. */
import { type Journal, openJournal } from '@ds/journal';
import { describe, expect, it } from 'vitest';
import { type Sagas, saga } from '../../src/index.ts';
import { SharedIndex } from '../shared-index.ts';
import { errorOf, Fixture } from './fixture.ts';

/** A slow step that records overlapping calls. */
function exclusive(place: () => Fixture, ms = 50) {
  const seen = { calls: 0, running: 0, most: 0 };
  const run = async (): Promise<string> => {
    seen.calls += 1;
    seen.running += 1;
    seen.most = Math.max(seen.most, seen.running);
    await new Promise<void>((resolve) => place().clock.setTimer(ms, resolve));
    seen.running -= 1;
    return 'done';
  };
  return { seen, run };
}

/** The fixture's journal with 5 ms of latency per read. */
async function distant({ store, clock }: Fixture): Promise<Journal> {
  const embedded = await openJournal({ store, clock });
  return Object.assign(Object.create(embedded), {
    append: (...args: Parameters<Journal['append']>) => embedded.append(...args),
    read: async function* (...args: Parameters<Journal['read']>) {
      await new Promise<void>((resolve) => clock.setTimer(5, resolve));
      yield* embedded.read(...args);
    },
    head: (stream: string) => embedded.head(stream),
    deleteStream: (...args: Parameters<typeof embedded.deleteStream>) =>
      embedded.deleteStream(...args),
    close: () => embedded.close(),
  });
}

describe('concurrent calls', () => {
  it('run no step twice when a sleep ends as a signal arrives', async () => {
    const { seen, run } = exclusive(() => place);
    const definition = saga('a')
      .sleep('night', 1_000)
      .step('one', { run, compensate: null })
      .signal('go');
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open({ journal: await distant(place) });
    const ids = ['a0', 'a1', 'a2'];
    for (const id of ids) await place.until(sagas.start(definition, id));
    await place.clock.run(1_001);
    const late = ids.slice(1).map((id) => sagas.signal(id, 'go'));
    await place.until(Promise.all([...late, sagas.signal('a0', 'go')]));
    for (const id of ids) await place.until(sagas.result(id));
    expect(seen).toEqual({ calls: 3, running: 0, most: 3 });
  });

  it('run no step twice when a saga is started again as its signal comes', async () => {
    const { seen, run } = exclusive(() => place);
    const definition = saga('a').signal('go').step('one', { run, compensate: null });
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open({ journal: await distant(place) });
    await place.until(sagas.start(definition, 'a1'));
    await place.clock.run(10);
    const calls = [
      sagas.signal('a1', 'go'),
      sagas.start(definition, 'a1'),
      sagas.signal('a1', 'go'),
    ];
    await place.until(Promise.all(calls));
    expect(await place.until(sagas.result('a1'))).toEqual({ one: 'done' });
    expect(seen).toEqual({ calls: 1, running: 0, most: 1 });
  });

  it('all settle when the saga sleeps and one is rejected', async () => {
    const definition = saga('a').signal('go', { timeoutMs: 1_000 }).sleep('night', 5_000);
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    await place.until(sagas.start(definition, 'a1'));
    await place.clock.run(0);
    const calls = [sagas.retry('a1'), sagas.signal('a1', 'go', 'now'), sagas.retry('a1')];
    const ends = await place.until(Promise.allSettled(calls));
    expect(ends.map(({ status }) => status)).toEqual(['rejected', 'fulfilled', 'rejected']);
    expect(await place.until(sagas.result('a1'))).toEqual({ go: 'now' });
  });

  it('all settle when the saga has ended or never existed', async () => {
    const definition = saga('a').signal('go');
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    await place.until(sagas.start(definition, 'a1'));
    await place.until(sagas.signal('a1', 'go'));
    await place.until(sagas.result('a1'));
    for (const [id, code] of [
      ['a1', 'SAGA_NOT_POSSIBLE'],
      ['a2', 'SAGA_NOT_FOUND'],
    ] as const) {
      const calls = [sagas.cancel(id), sagas.cancel(id), sagas.retry(id)];
      const ends = await place.until(Promise.all(calls.map((call) => errorOf(call))));
      expect(ends.map((error) => error.code)).toEqual([code, code, code]);
    }
  });

  it('may come from the functions of the saga itself', async () => {
    const definition = saga('a')
      .choice(
        'way',
        () => {
          void sagas.signal('a1', 'go', 'from within');
          return 'only';
        },
        { only: (branch) => branch },
      )
      .signal('go');
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(definition, 'a1'));
    expect(await place.until(run.result())).toMatchObject({ go: 'from within' });
    const events: string[] = [];
    for await (const { type } of sagas.history('a1')) events.push(type);
    expect(events).toEqual(['started', 'chosen', 'signalled', 'received', 'finished']);
  });

  it('start a saga that was looked up just before it existed', async () => {
    const definition = saga('a').signal('go');
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open({ journal: await distant(place) });
    const early = errorOf(sagas.signal('a1', 'go'));
    const start = sagas.start(definition, 'a1');
    await place.until(Promise.all([early, start]));
    await place.until(sagas.signal('a1', 'go', 5));
    expect(await place.until(sagas.result('a1'))).toEqual({ go: 5 });
  });
});

/** Two workers that share a remote journal. */
async function pair(place: Fixture): Promise<readonly [Sagas, Sagas]> {
  const journal = await distant(place);
  const index = new SharedIndex(place.store);
  const first = await place.openBeside({ journal, index });
  // Each worker needs a distinct journal object over the same data.
  const second = await place.openBeside({ journal: Object.create(journal) as Journal, index });
  return [first, second];
}

describe('waiting for a result', () => {
  const definition = saga('a')
    .step('one', {
      run: ({ signal }) => new Promise<void>((resolve) => later(signal, resolve)),
      compensate: null,
    })
    .signal('go');
  let later: (signal: AbortSignal, resolve: () => void) => void = (_, resolve) => resolve();

  it('settles when another worker finishes the saga', async () => {
    const place = new Fixture({ sagas: [definition] });
    later = (_, resolve) => void place.clock.setTimer(100, resolve);
    const [first, second] = await pair(place);
    const run = await place.until(first.start(definition, 'a1'));
    const result = run.result();
    await place.clock.run(200);
    await place.until(second.signal('a1', 'go', 'there'));
    expect(await place.until(result)).toEqual({ go: 'there' });
  });

  it('continues after another waiter has aborted', async () => {
    const place = new Fixture({ sagas: [definition] });
    later = (_, resolve) => resolve();
    const [first, second] = await pair(place);
    await place.until(first.start(definition, 'a1'));
    await place.clock.run(100);
    const leaving = new AbortController();
    const left = errorOf(first.result('a1', { signal: leaving.signal }));
    await place.clock.run(100);
    leaving.abort(new Error('enough'));
    expect((await left).message).toBe('enough');
    const result = first.result('a1');
    await place.until(second.signal('a1', 'go', 1));
    expect(await place.until(result)).toEqual({ go: 1 });
  });

  it('always reports a step that ignores its abort signal', async () => {
    const deaf = saga('deaf').step('slow', {
      timeoutMs: 1_000,
      run: () => new Promise<void>(() => {}),
      compensate: null,
    });
    const place = new Fixture({ sagas: [deaf] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(deaf, 'd1'));
    for (let i = 0; i < 2; i += 1) {
      expect((await errorOf(place.until(run.result()))).code).toBe('SAGA_PARKED');
    }
  });
});

describe('sagas that wait for a slot', () => {
  const lost = saga('lost').step('one', { run: () => 1, compensate: null });

  it('are resumed behind any number of sagas that this worker cannot run', async () => {
    const definition = saga('a').step('one', {
      run: () => new Promise(() => {}),
      compensate: null,
    });
    const able = saga('a').step('one', { run: () => 1, compensate: null });
    const place = new Fixture({ sagas: [definition, lost], maxRunning: 3 });
    const first = await place.open();
    const ids = Array.from({ length: 9 }, (_, i) => `b${i}`);
    await first.start(definition, 'a0');
    await first.start(definition, 'a1');
    await first.start(definition, 'a2');
    for (const id of ids) await place.until(first.start(lost, id));
    place.clock.advance(1);
    await place.until(first.start(definition, 'c1'));
    const second = await place.open({ sagas: [able] });
    expect(await place.until(second.result('c1'))).toEqual({ one: 1 });
  });

  it('are resumed whenever a slot is free, even if many others never end', async () => {
    const definition = saga<boolean>('a').step('one', {
      timeoutMs: 30 * 86_400_000,
      run: ({ input }) => (input ? new Promise<number>(() => {}) : 1),
      compensate: null,
    });
    const place = new Fixture({ sagas: [definition], maxRunning: 4 });
    const sagas = await place.open();
    for (const id of ['a1', 'a2', 'a3']) await place.until(sagas.start(definition, id, true));
    const ids = Array.from({ length: 20 }, (_, i) => `b${i}`);
    const runs = await place.until(
      Promise.all(ids.map((id) => sagas.start(definition, id, false))),
    );
    const ends = Promise.all(runs.map((run) => run.result()));
    expect(await place.until(ends)).toHaveLength(20);
  });
});
