/** Events that fit the journal's size limit one by one, but not together. */
import { type Journal, openJournal } from '@ds/journal';
import { expect, it } from 'vitest';
import { type Definition, NonRetryableError, saga } from '../../src/index.ts';
import { distant } from '../simulation/distant-journal.ts';
import { errorOf, Fixture } from './fixture.ts';

const MAX_APPEND_LENGTH = 10_000;
const large = 'x'.repeat(6_000);

async function limited(definition: Definition, input?: string) {
  const place = new Fixture({ sagas: [definition] });
  const inner = await openJournal({ store: place.store, clock: place.clock });
  const journal = {
    store: null,
    append: async (writes, options) => {
      if (JSON.stringify(writes).length > MAX_APPEND_LENGTH) throw new RangeError('too large');
      return inner.append(writes, options);
    },
    read: (options) => inner.read(options),
    head: (stream) => inner.head(stream),
    retain: (stream, limits) => inner.retain(stream, limits),
    deleteStream: (...args) => inner.deleteStream(...args),
  } satisfies Partial<Journal> as unknown as Journal;
  const sagas = await place.openBeside({ journal });
  const handle = await place.until(sagas.start(definition as never, 's', input as never));
  return { place, sagas, result: () => place.until(handle.result()) };
}

/** A step that counts its calls and compensations in `log`. */
function logged(log: string[], name: string, result: string) {
  return {
    run() {
      log.push(name);
      return result;
    },
    compensate: () => void log.push(`undo ${name}`),
  };
}

const line = saga<string>('line').step('measure', {
  run: ({ input }) => input.length,
  compensate: null,
});

it('records a result and the fan-out over it separately, and runs the step once', async () => {
  const log: string[] = [];
  const { result } = await limited(
    saga('order')
      .step('load', logged(log, 'load', large))
      .parallel('lines', line, ({ results }) => [results.load], { concurrency: 1 }),
  );
  expect(await result()).toMatchObject({ lines: [{ measure: large.length }] });
  expect(log).toEqual(['load']);
});

it('parks when the input of a fan-out is too large alone', async () => {
  const log: string[] = [];
  const { result } = await limited(
    saga('order')
      .step('load', logged(log, 'load', large))
      .parallel('lines', line, ({ results }) => [results.load, results.load], { concurrency: 1 }),
  );
  expect((await errorOf(result())).message).toMatch(/too large/);
  expect(log).toEqual(['load']);
});

it('fails a step whose result is too large alone, instead of repeating it', async () => {
  const log: string[] = [];
  const { result } = await limited(saga('order').step('load', logged(log, 'load', large + large)));
  expect((await errorOf(result())).message).toMatch(/too large/);
  expect(log).toEqual(['load']);
});

it('rejects only the signal that is too large', async () => {
  const { place, sagas, result } = await limited(saga('order').signal('a').signal('b').signal('c'));
  const sent = [
    sagas.signal('s', 'a', large),
    sagas.signal('s', 'b', large + large),
    sagas.signal('s', 'c', large),
  ];
  const outcomes = await place.until(Promise.allSettled(sent));
  expect(outcomes.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled']);
  await place.until(sagas.signal('s', 'b', 'small'));
  expect(await result()).toEqual({ a: large, b: 'small', c: large });
});

it('starts a saga whose input and the fan-out over it fit only separately', async () => {
  const { result } = await limited(
    saga<string>('order').parallel('lines', line, ({ input }) => [input], { concurrency: 1 }),
    large,
  );
  expect(await result()).toMatchObject({ lines: [{ measure: large.length }] });
});

it('rejects only the start that is too large', async () => {
  const { place, sagas } = await limited(line, 'small');
  const starts = [sagas.start(line, 't', large + large), sagas.start(line, 't', large)];
  const outcomes = await place.until(Promise.allSettled(starts));
  expect(outcomes).toMatchObject([{ reason: { message: 'too large' } }, { status: 'fulfilled' }]);
  expect(await place.until(sagas.result('t'))).toEqual({ measure: large.length });
  await expect(place.until(sagas.start(line, 'u', large + large))).rejects.toThrow('too large');
  await place.until(sagas.start(line, 'u', 'small'));
});

it('fails a step whose catch returns too much, instead of repeating it', async () => {
  const log: string[] = [];
  const { result } = await limited(
    saga('order')
      .step('reserve', logged(log, 'reserve', ''))
      .step('load', {
        run(): string {
          log.push('load');
          throw new NonRetryableError('refused');
        },
        catch: () => large + large,
        compensate: null,
      }),
  );
  expect(await errorOf(result())).toMatchObject({ code: 'SAGA_PARKED' });
  expect(log).toEqual(['reserve', 'load']);
});

it('makes transitions while requests keep arriving', async () => {
  const names = ['a', 'b', 'c', 'd', 'e', 'f'];
  let order = saga('order').signal('first') as Definition & ReturnType<typeof saga>;
  for (const name of names) order = order.signal(name) as never;
  const { place, sagas } = await limited(order);
  await place.until(Promise.all(['first', ...names].map((name) => sagas.signal('s', name, large))));
  const types: string[] = [];
  for await (const { type } of sagas.history('s')) types.push(type);
  const received = types.slice(0, types.lastIndexOf('signalled')).filter((t) => t === 'received');
  expect(received.length).toBeGreaterThan(1);
});

it("a flood that is appended one by one does not delay another saga's sleep", async () => {
  const reader = saga('reader', async (ctx) => {
    for (;;) await ctx.receive('item', { timeoutMs: 1 });
  });
  const nap = saga('nap', async (ctx) => {
    for (let times = 0; times < 3; times += 1) await ctx.sleep(100);
  });
  const place = new Fixture({ sagas: [reader, nap] });
  const { store, clock } = place;
  const remote = distant(await openJournal({ store, clock }), { clock, random: () => 1 });
  const append: Journal['append'] = async (writes, options) => {
    if (JSON.stringify(writes).length > MAX_APPEND_LENGTH) throw new RangeError('too large');
    return remote.append(writes, options);
  };
  const sagas = await place.open({ journal: { ...remote, append } });
  await place.until(Promise.all([sagas.start(reader, 'r'), sagas.start(nap, 'n')]));

  let stored = 0;
  const flood = Array.from({ length: 150 }, () => sagas.signal('r', 'item').then(() => stored++));
  const settled = Promise.allSettled(flood);
  await place.until(sagas.result('n'));
  expect(stored).toBeLessThan(50);
  await place.until(Promise.all([sagas.close({ graceMs: 0 }), settled]));
});
