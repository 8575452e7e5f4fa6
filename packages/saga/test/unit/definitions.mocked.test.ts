import type { PoolClient } from 'pg';
import { describe, expect, it, vi } from 'vitest';
import { saga } from '../../src/index.ts';
import { errorOf, Fixture } from './fixture.ts';

const step = { run: () => 1, compensate: () => {} };
const forward = { run: () => 1 };

describe('a definition', () => {
  it('requires compensate before the pivot, and forbids it afterwards', () => {
    // @ts-expect-error: before the pivot a step needs a compensation
    expect(() => saga('a').step('one', forward)).toThrow(
      /compensate must be a compensation function/,
    );
    const decided = saga('a').step('one', step).pivot('two', forward);
    // @ts-expect-error: after the pivot nothing is undone
    expect(() => decided.step('three', { ...forward, compensate: () => {} })).toThrow(
      /after the pivot/,
    );
    expect(() => saga('a').pivot('two', step)).toThrow(/is the pivot/);
  });

  it('has at most one pivot, outside any branch', () => {
    const decided = saga('a').pivot('two', forward);
    // @ts-expect-error: a saga is decided once
    expect(() => decided.pivot('three', forward)).toThrow(/one pivot/);
    expect(() => {
      // @ts-expect-error: a branch has no pivot
      saga('a').parallel({ left: (branch) => branch.pivot('two', forward) });
    }).toThrow(/must not be in a branch/);
  });

  it('has unique step names, also across branches', () => {
    expect(() => saga('a').step('one', step).step('one', step)).toThrow(/two steps named 'one'/);
    expect(() => {
      saga('a')
        .step('one', step)
        .parallel({ left: (branch) => branch.step('one', step) });
    }).toThrow(/two steps named 'one'/);
  });

  it('rejects names of Object properties, since results are keyed by name', () => {
    expect(() => saga('a').step('constructor', step)).toThrow(/not a property of every object/);
  });

  it('may come from another copy of the package: require loads another one than import', async () => {
    vi.resetModules();
    const other = await import('../../src/index.ts');
    expect(other.saga).not.toBe(saga);
    const inner = other.saga('inner').step('one', step);
    const outer = saga('outer').include('inner', inner, () => undefined);
    const place = new Fixture({ sagas: [inner, outer] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(outer, 'a1'));
    expect(await place.until(run.result())).toEqual({ inner: { one: 1 } });
  });

  it('requires a positive step timeout', () => {
    expect(() => saga('a').step('one', { ...step, timeoutMs: 0 })).toThrow(/timeoutMs must be/);
  });

  it('is rejected with a diff if it has changed within its version', async () => {
    const before = saga('a').step('one', step).step('two', step).sleep('pause', 5);
    const after = saga('a').step('one', step).step('three', step).sleep('pause', 7);
    const place = new Fixture({ sagas: [before] });
    await place.open();
    await place.open();
    const error = await errorOf(place.open({ sagas: [after] }));
    expect(error.code).toBe('SAGA_DEFINITION_CHANGED');
    expect(error.message).toMatch(/\n- step two, can be undone\n\+ step three, can be undone$/);
    await place.open({ sagas: [before, saga('a', { version: 2 }).step('three', step)] });
  });

  it('stays fixed for a running saga', async () => {
    const first = saga('a')
      .sleep('pause', 1_000)
      .step('one', { run: () => 'old', compensate: null });
    const second = saga('a', { version: 2 }).step('one', { run: () => 'new', compensate: null });
    const place = new Fixture({ sagas: [first] });
    const sagas = await place.open();
    await place.until(sagas.start(first, 'a1'));
    // Without the old version the saga is parked, not lost.
    const without = await place.open({ sagas: [second] });
    await place.clock.run(1_000);
    expect(await without.list({ state: 'parked' })).toMatchObject([{ id: 'a1' }]);
    const error = await errorOf(place.until(without.retry('a1')));
    expect(error.code).toBe('SAGA_UNKNOWN_DEFINITION');
    expect(error.message).toMatch(
      /'a' version 1 was not passed to openSagas; registered: version 2/,
    );
    const both = await place.open({ sagas: [first, second] });
    await place.until(both.retry('a1'));
    expect(await place.until(both.result('a1'))).toEqual({ one: 'old' });
  });
});

it('a saga with PostgreSQL transactions accepts a sub-saga that names no transaction type', () => {
  const line = saga<string>('line').step('reserve', { run: () => 1, compensate: null });
  const order = saga<string[], PoolClient>('order')
    .parallel('lines', line, ({ input }) => input)
    .include('first', line, ({ results }) => `${results.lines[0]?.reserve}`);
  expect(order.steps).toHaveLength(2);
});
