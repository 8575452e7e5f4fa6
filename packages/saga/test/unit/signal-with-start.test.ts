import { expect, it } from 'vitest';
import { saga } from '../../src/index.ts';
import { errorOf, Fixture } from './fixture.ts';

function positive(payload: unknown): number {
  if (typeof payload === 'number' && payload >= 0) return payload;
  throw new RangeError('the amount must not be negative');
}

const total = saga<number>('total')
  .signal('amount', { check: positive })
  .choice('more', ({ results }) => (results.amount === 0 ? 'no' : 'yes'), {
    yes: (branch) => branch.continueAsNew(({ input, results }) => input + (results.amount ?? 0)),
    no: (branch) => branch.step('sum', { run: ({ input }) => input, compensate: null }),
  });
const other = saga('other').signal('amount');

it('concurrent callers start one saga, which gets every signal and the first input', async () => {
  const place = new Fixture({ sagas: [total] });
  const sagas = await place.open();
  const send = (input: number, payload: number) =>
    sagas.signalWithStart(total, 't', { input, name: 'amount', payload });
  await place.until(Promise.all([send(100, 1), send(200, 2), send(300, 4)]));
  const run = await place.until(
    sagas.signalWithStart('total', 't', { name: 'amount', payload: 0 }),
  );
  expect(await place.until(run.result())).toMatchObject({ sum: 107 });
});

it('a saga that the call has started has its signal after a crash', async () => {
  const place = new Fixture({ sagas: [total] });
  const first = await place.open();
  await place.until(first.signalWithStart(total, 't', { input: 5, name: 'amount', payload: 0 }));
  expect(await place.until((await place.open()).result('t'))).toMatchObject({ sum: 5 });
});

it.each([
  [{ name: 'unknown', payload: 1 }, /has no signal/],
  [{ name: 'amount', payload: -1 }, /negative/],
])('the invalid signal %o starts nothing', async (signal, message) => {
  const place = new Fixture({ sagas: [total] });
  const sagas = await place.open();
  await expect(place.until(sagas.signalWithStart(total, 't', signal))).rejects.toThrow(message);
  expect((await errorOf(place.until(sagas.describe('t')))).code).toBe('SAGA_NOT_FOUND');
});

it('a different saga with the same id gets no signal', async () => {
  const place = new Fixture({ sagas: [total, other] });
  const sagas = await place.open();
  await place.until(sagas.start(other, 't'));
  const sent = sagas.signalWithStart(total, 't', { input: 1, name: 'amount', payload: 1 });
  expect((await errorOf(place.until(sent))).code).toBe('SAGA_ID_TAKEN');
});
