import { describe, expect, it } from 'vitest';
import { NonRetryableError, saga } from '../../src/index.ts';
import { errorOf, Workplace } from './fixture.ts';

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
    place: Workplace;
    sagas: Awaited<ReturnType<Workplace['open']>>;
  }> {
    undone.length = 0;
    const place = new Workplace({ sagas: [definition] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(definition, 'a1'));
    expect((await errorOf(place.until(run.result()))).code).toBe('SAGA_PARKED');
    return { place, sagas };
  }

  it('is asked when nobody knows whether a pivot took place', async () => {
    const { place, sagas } = await parked();
    const status = await place.until(sagas.describe('a1'));
    expect(status.parked).toEqual([
      { step: 'charge', error: { name: 'Error', message: 'no reply' } },
    ]);
    expect((await errorOf(place.until(sagas.cancel('a1')))).code).toBe('SAGA_NOT_POSSIBLE');
    expect(undone).toEqual([]);
  });

  it('says that it did: the saga goes on', async () => {
    const { place, sagas } = await parked();
    await place.until(sagas.skip('a1', 'charge', '5 euros'));
    expect(await place.until(sagas.result('a1'))).toMatchObject({ ship: 'shipped for 5 euros' });
  });

  it('says that it did not: the saga is undone', async () => {
    const { place, sagas } = await parked();
    await place.until(sagas.compensate('a1', 'the bank knows of no charge'));
    expect((await errorOf(place.until(sagas.result('a1')))).message).toMatch(/knows of no charge/);
    expect(undone).toEqual(['stock']);
  });

  it('has it tried again, which may park it again', async () => {
    const { place, sagas } = await parked();
    await place.until(sagas.retry('a1'));
    expect((await errorOf(place.until(sagas.result('a1')))).code).toBe('SAGA_PARKED');
  });

  it('gives it up, and it stays as it is', async () => {
    const { place, sagas } = await parked();
    await place.until(sagas.abandon('a1', 'refunded by hand'));
    const error = await errorOf(place.until(sagas.result('a1')));
    expect(error.code).toBe('SAGA_ABANDONED');
    expect(undone).toEqual([]);
    expect((await errorOf(place.until(sagas.retry('a1')))).code).toBe('SAGA_NOT_POSSIBLE');
  });

  it('gives up a saga whose steps nobody knows any more', async () => {
    const old = saga('old').sleep('pause', 1_000);
    const place = new Workplace({ sagas: [definition] });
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
    expect((await errorOf(place.until(sagas.abandon('o1')))).code).toBe('SAGA_UNKNOWN_DEFINITION');
  });

  it('sees that a saga which was undone waits for nothing', async () => {
    const inner = saga('inner').signal('approve', { timeoutMs: 5_000 });
    const outer = saga('outer')
      .include('manager', inner, () => {})
      .sleep('pause', 5);
    const place = new Workplace({ sagas: [outer] });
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

  it('finds a compensation that goes on failing, and the steps before it wait', async () => {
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
    const place = new Workplace({ sagas: [trip] });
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
