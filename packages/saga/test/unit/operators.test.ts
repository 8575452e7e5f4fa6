import { describe, expect, it } from 'vitest';
import { NonRetryableError, saga } from '../../src/index.ts';
import { errorOf, Fixture } from './fixture.ts';

describe('an operator', () => {
  const undone: string[] = [];
  const definition = saga('a')
    .step('stock', { run: () => 1, compensate: () => undone.push('stock') })
    .pivot('charge', {
      run: () => {
        throw new Error('no reply');
      },
      retry: { attempts: 1 },
    })
    .step('ship', { run: ({ results }) => `shipped for ${results.charge}` });

  async function parked(): Promise<{
    place: Fixture;
    sagas: Awaited<ReturnType<Fixture['open']>>;
  }> {
    undone.length = 0;
    const place = new Fixture({ sagas: [definition] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(definition, 'a1'));
    expect((await errorOf(place.until(run.result()))).code).toBe('SAGA_PARKED');
    return { place, sagas };
  }

  it('is needed when the outcome of a pivot is unknown', async () => {
    const { place, sagas } = await parked();
    const status = await place.until(sagas.describe('a1'));
    expect(status.parked).toEqual([
      {
        step: 'charge',
        error: {
          name: 'Error',
          message: 'no reply',
          stack: expect.stringContaining('operators.test.ts'),
        },
      },
    ]);
    expect((await errorOf(place.until(sagas.cancel('a1')))).code).toBe('SAGA_NOT_POSSIBLE');
    expect(undone).toEqual([]);
  });

  it('skips the pivot, and the saga continues', async () => {
    const { place, sagas } = await parked();
    await place.until(sagas.skip('a1', 'charge', '5 euros'));
    expect(await place.until(sagas.result('a1'))).toMatchObject({ ship: 'shipped for 5 euros' });
  });

  it('declares that the pivot had no effect, and the saga compensates', async () => {
    const { place, sagas } = await parked();
    await place.until(sagas.compensate('a1', 'the bank knows of no charge'));
    expect((await errorOf(place.until(sagas.result('a1')))).message).toMatch(/knows of no charge/);
    expect(undone).toEqual(['stock']);
  });

  it('retries the saga, which may park it again', async () => {
    const { place, sagas } = await parked();
    await place.until(sagas.retry('a1'));
    expect((await errorOf(place.until(sagas.result('a1')))).code).toBe('SAGA_PARKED');
  });

  it('abandons the saga, which compensates nothing', async () => {
    const { place, sagas } = await parked();
    await place.until(sagas.abandon('a1', 'refunded by hand'));
    const error = await errorOf(place.until(sagas.result('a1')));
    expect(error.code).toBe('SAGA_ABANDONED');
    expect(undone).toEqual([]);
    expect((await errorOf(place.until(sagas.retry('a1')))).code).toBe('SAGA_NOT_POSSIBLE');
  });

  it('abandons a saga whose definition is gone', async () => {
    const old = saga('old').sleep('pause', 1_000);
    const place = new Fixture({ sagas: [definition] });
    const first = await place.open({ sagas: [old] });
    await place.until(first.start(old, 'o1'));
    await place.until(first.close());
    await place.clock.run(2_000);
    const sagas = await place.open();
    await place.clock.run(10);
    expect(await sagas.list({ state: 'parked' })).toMatchObject([{ id: 'o1' }]);
    expect((await errorOf(place.until(sagas.retry('o1')))).code).toBe('SAGA_UNKNOWN_DEFINITION');
    await place.until(sagas.abandon('o1'));
    expect(await sagas.list({ state: 'parked' })).toEqual([]);
    expect(await sagas.list({ state: 'ended' })).toMatchObject([{ id: 'o1' }]);
    expect((await errorOf(place.until(sagas.abandon('o1')))).code).toBe('SAGA_NOT_POSSIBLE');
  });

  it('sees no waiting step in a compensated saga', async () => {
    const inner = saga('inner').signal('approve', { timeoutMs: 5_000 });
    const outer = saga('outer')
      .include('manager', inner, () => {})
      .sleep('pause', 5);
    const place = new Fixture({ sagas: [outer] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(outer, 'o1'));
    await place.clock.run(10);
    const before = await place.until(sagas.describe('o1'));
    expect(before.steps).toEqual({ manager: 'running', 'manager/approve': 'waiting' });
    await place.until(sagas.cancel('o1'));
    await errorOf(place.until(run.result()));
    const after = await place.until(sagas.describe('o1'));
    expect(after.steps).toEqual({ manager: 'undone', 'manager/approve': 'undone' });
  });

  it('finds a failing compensation, which blocks those of earlier steps', async () => {
    let isBroken = true;
    const log: string[] = [];
    const trip = saga('trip')
      .step('hotel', { run: () => 1, compensate: () => log.push('hotel') })
      .step('flight', {
        run: () => 2,
        compensate: () => {
          if (isBroken) throw new Error('the airline does not answer');
          log.push('flight');
        },
      })
      .step('visa', {
        run: () => {
          throw new NonRetryableError('no visa');
        },
        compensate: null,
      });
    const place = new Fixture({ sagas: [trip] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(trip, 't1'));
    expect((await errorOf(place.until(run.result()))).message).toMatch(/flight.*does not answer/);
    expect(log).toEqual([]);
    isBroken = false;
    await place.until(sagas.retry('t1'));
    expect((await errorOf(place.until(sagas.result('t1')))).code).toBe('SAGA_COMPENSATED');
    expect(log).toEqual(['flight', 'hotel']);
  });
});
