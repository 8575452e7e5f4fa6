// Which errors of a step are final, and what the caller of a compensated saga learns of them.
import { describe, expect, it, vi } from 'vitest';
import { NonRetryableError, type RetryPolicy, saga } from '../../src/index.ts';
import { errorOf, Fixture } from './fixture.ts';

/** Has the shape of a `RaftError` for a `CommandRefusal`. */
const soldOut = () =>
  Object.assign(new Error('sold out'), {
    name: 'RaftError',
    code: 'RAFT_REFUSED',
    refusalCode: 'sold-out',
    isFinalRefusal: true,
  });

describe.each(['function', 'builder'])("a %s's saga", (kind) => {
  async function fail(error: Error, retry: RetryPolicy = {}) {
    const step = { run: vi.fn(() => Promise.reject(error)), compensate: vi.fn(), retry };
    const order =
      kind === 'builder'
        ? saga('order').step('reserve', step)
        : saga('order', (ctx) => ctx.step('reserve', step));
    const place = new Fixture({ sagas: [order] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(order as never, 'o'));
    const failure = await errorOf(place.until(run.result()));
    expect(failure.code).toBe('SAGA_COMPENSATED');
    return { ...step, place, sagas, order, handle: run, cause: failure.cause as Error };
  }

  it("does not retry a group's refusal, and compensates the step's other calls", async () => {
    const { run, compensate, cause } = await fail(soldOut());
    expect([run.mock.calls.length, compensate.mock.calls.length]).toEqual([1, 1]);
    expect(cause).toMatchObject({
      name: 'RaftError',
      code: 'RAFT_REFUSED',
      refusalCode: 'sold-out',
    });
  });

  it('retries a refusal if its policy says so, or if the group has not marked it', async () => {
    expect((await fail(soldOut(), { when: () => true })).run).toHaveBeenCalledTimes(5);
    const passing = Object.assign(soldOut(), { isFinalRefusal: false });
    expect((await fail(passing)).run).toHaveBeenCalledTimes(5);
  });

  it('has the same cause after its id was reused, and after a restart', async () => {
    const facts = { message: 'declined', code: 'card_declined' };
    const declined = Object.assign(new NonRetryableError('declined'), facts);
    const { place, sagas, order, handle, cause } = await fail(declined);
    expect(cause).toBeInstanceOf(NonRetryableError);
    expect(cause).toMatchObject(facts);

    await place.until(sagas.start(order as never, 'o', undefined as never, { reuseId: true }));
    expect((await errorOf(place.until(handle.result()))).cause).toMatchObject(facts);
    await errorOf(place.until(sagas.result('o')));
    const reopened = await place.open();
    expect((await errorOf(place.until(reopened.result('o')))).cause).toMatchObject(facts);
  });
});

it('the cause of a cancelled saga is its cancellation', async () => {
  const order = saga('order', (ctx) => ctx.receive('paid'));
  const place = new Fixture({ sagas: [order] });
  const sagas = await place.open();
  await place.until(sagas.start(order, 'o').then(() => sagas.cancel('o', 'too late')));
  const { cause } = await errorOf(place.until(sagas.result('o')));
  expect(cause).toMatchObject({ name: 'Cancelled', message: 'too late' });
});
