import { NonRetryableError, openSagas, Refusal, saga } from '@ds/saga';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';

it('deprecated names still work', async () => {
  expect(Refusal).toBe(NonRetryableError);
  expect(new NonRetryableError('no')).toMatchObject({ name: 'Refusal', code: 'REFUSED' });

  const run = (): never => {
    throw new Refusal('no');
  };
  const order = saga('order')
    .pivot('pay', { run: () => 1 })
    .step('ship', { run });
  const options = { store: new MemoryStore(), sagas: [order], keepEndedMs: 60_000 };
  await expect(openSagas({ ...options, retentionMs: 1 })).rejects.toThrow('pass only one');
  const sagas = await openSagas(options);
  const started = await sagas.start(order, '1');
  await expect(started.result()).rejects.toMatchObject({ code: 'SAGA_PARKED' });
  await sagas.giveUp('1', 'out of stock');
  expect(await sagas.show('1')).toMatchObject({
    ending: 'abandoned',
    cause: { message: 'out of stock' },
  });
  await sagas.close();
});
