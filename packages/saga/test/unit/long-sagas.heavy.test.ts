import { openJournal } from '@ds/journal';
import { expect, it } from 'vitest';
import { RunCore } from '../../src/core/run-core.ts';
import { StepResults } from '../../src/core/step-results.ts';
import { type Definition, type Saga, saga } from '../../src/index.ts';
import { Fixture } from './fixture.ts';
import { sharedJournal } from './shared-journal.ts';

const step = { run: () => 1, compensate: () => {} };

function chain(count: number, add = (to: Saga, n: number): Saga => to.step(`s${n}`, step)): Saga {
  let definition: Saga = saga('long');
  for (let n = 0; n < count; n += 1) definition = add(definition, n);
  return definition;
}

it('each event visits a constant number of steps, in both directions', () => {
  const count = 1_000;
  let visits = 0;
  const steps = chain(count).steps.map((node) => {
    const get = (_: unknown, name: string): unknown => {
      visits += 1;
      return Reflect.get(node, name);
    };
    return new Proxy<typeof node>(node, { get });
  });
  const core = new RunCore({ name: 'long', version: 1, steps }, 'a1');
  core.apply({ type: 'started', saga: 'long', version: 1, input: null, atMs: 0, by: 'me' });
  for (let n = 0; n < count; n += 1) core.apply({ type: 'ended', step: `s${n}`, result: n });
  core.apply({ type: 'cancelled', reason: 'test' });
  for (let n = count - 1; n >= 0; n -= 1) core.apply({ type: 'compensated', step: `s${n}` });
  expect(core.next()).toEqual([{ do: 'finish', ending: 'compensated' }]);
  expect(visits).toBeLessThan(50 * count);
});

async function countingReads(definition: Definition) {
  const place = new Fixture({ sagas: [definition] });
  const journal = await openJournal({ store: place.store, clock: place.clock });
  const read = journal.read.bind(journal);
  const counts = { records: 0 };
  journal.read = async function* (options) {
    for await (const page of read(options)) {
      counts.records += page.length;
      yield page;
    }
  };
  return { place, counts, sagas: await place.open({ journal }) };
}

it('a saga that sleeps often does not reread its history each time, also under a reused id', async () => {
  const definition = chain(200, (to, n) => to.sleep(`s${n}`, 1));
  const { place, counts, sagas } = await countingReads(definition);
  for (const reuseId of [false, true]) {
    counts.records = 0;
    const run = await place.until(sagas.start(definition, 'a1', undefined, { reuseId }));
    await place.until(run.result());
    expect(counts.records).toBeLessThan(3_000);
  }
});

it.each([
  ['small', 10, true],
  ['large', 400_000, false],
])('waiting sagas stay in memory by their size: %s', async (_, length, isKept) => {
  const definition = chain(50).signal('reply');
  const { place, counts, sagas } = await countingReads(definition);
  const input = 'x'.repeat(length);
  for (let n = 0; n < 102; n += 1) {
    await place.until(sagas.startByName('long', `a${n}`, input));
    while (sagas.status().running > 0) await place.clock.run(0);
  }
  counts.records = 0;
  await place.until(sagas.signal('a0', 'reply'));
  expect(counts.records < 50).toBe(isKept);
});

it('sagas that share a prefix do not share later steps', () => {
  const prefix = chain(1);
  const [left, right] = [prefix.step('next', step), prefix.sleep('next', 1)];
  const kinds = [prefix, left, right].map(({ steps }) => steps.map(({ kind }) => kind));
  expect(kinds).toEqual([['step'], ['step', 'step'], ['step', 'sleep']]);
});

it('a snapshot of many results behaves like a frozen copy', () => {
  const results = new StepResults();
  for (let n = 0; n < 300; n += 1) results.add(`s${n}`, n);
  const [snapshot, copy] = [results.snapshot(), results.copy()];
  results.add('later', 1);
  expect([snapshot.s299, snapshot.later, 'later' in snapshot]).toEqual([299, undefined, false]);
  expect(() => Object.assign(snapshot, { s0: 5 })).toThrow(TypeError);
  expect(Object.isFrozen(snapshot)).toBe(true);
  expect(JSON.stringify(snapshot)).toBe(JSON.stringify(copy));
});

it('a result is that of the whole history, wherever the pages of the journal end', async () => {
  let isDown = true;
  const run = () => (isDown ? Promise.reject(new Error('down')) : 'published');
  const batch = saga('batch', (ctx) => ctx.pivot('publish', { retry: { attempts: 1 }, run }));
  const { journal, join, until, pass } = await sharedJournal();
  const worker = await join([batch]);
  await until(worker.start(batch, 'b'));
  await expect(until(worker.result('b'))).rejects.toMatchObject({ code: 'SAGA_PARKED' });
  isDown = false;
  await until(worker.retry('b'));
  await pass(1);

  const read = journal.read.bind(journal);
  journal.read = async function* (options) {
    for await (const page of read(options)) for (const record of page) yield [record];
  };
  expect(await until(worker.result('b'))).toBe('published');
});
