/** Guarantees that a small bug could break silently. */
import { expect, it } from 'vitest';
import { NonRetryableError, saga } from '../../src/index.ts';
import { errorOf, Fixture } from './fixture.ts';

it('close lets a running step finish, starts no other, and loses neither', async () => {
  const log: string[] = [];
  const definition = saga('a')
    .step('one', {
      run: async () => {
        await new Promise<void>((resolve) => place.clock.setTimer(100, resolve));
        log.push('one');
      },
      compensate: null,
    })
    .step('two', { run: () => log.push('two'), compensate: null });
  const place = new Fixture({ sagas: [definition] });
  const sagas = await place.open();
  const run = await place.until(sagas.start(definition, 'a1'));
  const result = errorOf(run.result());
  await place.clock.run(0);
  await place.until(sagas.close());
  expect(log).toEqual(['one']);
  expect((await result).code).toBe('SAGA_CLOSED');
  expect((await errorOf(sagas.start(definition, 'a2'))).code).toBe('SAGA_CLOSED');
  const next = await place.open();
  await place.until(next.result('a1'));
  expect(log).toEqual(['one', 'two']);
});

it('a non-retryable error after a lost response compensates the step, which may have taken effect', async () => {
  const undone: unknown[] = [];
  const definition = saga('a').step('pay', {
    run: ({ attempt }) => {
      throw attempt === 1 ? new Error('no reply') : new NonRetryableError('the account is closed');
    },
    compensate: ({ result }) => undone.push(result),
  });
  const place = new Fixture({ sagas: [definition] });
  const sagas = await place.open();
  const run = await place.until(sagas.start(definition, 'a1'));
  expect((await errorOf(place.until(run.result()))).message).toMatch(/account is closed/);
  expect(undone).toEqual([undefined]);
});

it('a step cannot mutate the data that other steps or a replay see', async () => {
  const input = { items: ['tea'] };
  const definition = saga<typeof input>('a')
    .step('one', {
      run: ({ input: seen }) => {
        expect(() => seen.items.push('milk')).toThrow(TypeError);
        return { list: [1] };
      },
      compensate: null,
    })
    .step('two', {
      run: ({ results }) => {
        expect(() => results.one.list.push(2)).toThrow(TypeError);
        expect(() => Object.assign(results.one, { more: 1 })).toThrow(TypeError);
        return results.one;
      },
      compensate: null,
    });
  const place = new Fixture({ sagas: [definition] });
  const sagas = await place.open();
  const start = sagas.start(definition, 'a1', input);
  input.items.push('sugar');
  const run = await place.until(start);
  expect(await place.until(run.result())).toEqual({ one: { list: [1] }, two: { list: [1] } });
  expect((await place.until(sagas.describe('a1'))).input).toEqual({ items: ['tea'] });
});

it('an unstorable result causes a clear error, and parks the saga', async () => {
  const undone: string[] = [];
  let calls = 0;
  const definition = saga('a').step('one', {
    run: () => {
      calls += 1;
      return { when: new Date(0) };
    },
    compensate: () => undone.push('one'),
  });
  const place = new Fixture({ sagas: [definition] });
  const sagas = await place.open();
  const run = await place.until(sagas.start(definition, 'a1'));
  const error = await errorOf(place.until(run.result()));
  expect(error.message).toMatch(/returned\.when must be what JSON can hold, got a Date/);
  expect([error.code, calls, undone]).toEqual(['SAGA_PARKED', 1, []]);
});

it('a step may throw anything', async () => {
  const odd: unknown[] = [undefined, null, 5, 'text', Symbol('s'), Object.create(null), () => {}];
  const definition = saga<number>('a').step('one', {
    run: ({ input }) => {
      throw odd[input];
    },
    retry: { attempts: 1 },
    compensate: null,
  });
  const place = new Fixture({ sagas: [definition] });
  const sagas = await place.open();
  for (const [i] of odd.entries()) {
    const run = await place.until(sagas.start(definition, `a${i}`, i));
    expect((await errorOf(place.until(run.result()))).code).toBe('SAGA_COMPENSATED');
  }
});

it('a history can be read from an offset', async () => {
  const definition = saga('a').signal('go');
  const place = new Fixture({ sagas: [definition] });
  const sagas = await place.open();
  await place.until(sagas.start(definition, 'a1'));
  const typesAfter = async (after: number): Promise<string[]> => {
    const types: string[] = [];
    for await (const { type } of sagas.history('a1', { after })) types.push(type);
    return types;
  };
  expect(await typesAfter(1)).toEqual([]);
  await place.until(sagas.signal('a1', 'go'));
  await place.clock.run(0);
  expect(await typesAfter(1)).toEqual(['signalled', 'received', 'finished']);
  // A shorter history belongs to a different saga.
  expect((await errorOf(typesAfter(5))).code).toBe('SAGA_NOT_FOUND');
});
