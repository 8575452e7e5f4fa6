/** The checkout's sagas, against services that only note their calls. */
import { freePorts } from '@ds/demo';
import { openSagas } from '@ds/saga';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { checkoutSagas } from '../src/checkout.ts';
import { Refused, serve } from '../src/http.ts';

const order = { id: 'o', customer: 'ada', item: 'tea', quantity: 1, cents: 450, day: '2030-01-01' };

/** @param answer is called with each request, and may throw */
async function shop(answer: (call: string) => unknown) {
  const calls: string[] = [];
  const service = async (name: string): Promise<string> => {
    const routes = ['place', 'cancel', 'complete', 'move', 'back'].map((route) => [
      route,
      ({ id }: { id: string }) => {
        calls.push(`${name} ${route} ${id}`);
        return answer(calls.at(-1)!);
      },
    ]);
    return `http://127.0.0.1:${await serve(Object.fromEntries(routes), { port: 0 })}`;
  };
  const addresses = {
    orders: await service('orders'),
    goods: await service('goods'),
    money: await service('money'),
    parcels: await service('parcels'),
  };
  return { calls, addresses, ...checkoutSagas(addresses, 5) };
}

it('charges a declined customer again, and refunds that charge if shipping is refused', async () => {
  const { calls, checkout, all } = await shop((call) => {
    if (call === 'money move o/1' || call === 'parcels move o') throw new Refused('no');
  });
  await using sagas = await openSagas({ store: new MemoryStore(), sagas: all });
  const run = await sagas.start(checkout, 'o', order);
  await expect(run.result()).rejects.toMatchObject({ code: 'SAGA_COMPENSATED' });
  expect(calls).toEqual([
    ...['orders place o', 'goods move o', 'money move o/1', 'money move o/2', 'parcels move o'],
    ...['money back o/2', 'goods back o', 'orders cancel o'],
  ]);
});

it('reports a charge that was declined as failed, and not as done', async () => {
  const { checkout, all } = await shop((call) => {
    if (call.startsWith('money move')) throw new Refused('no');
  });
  await using sagas = await openSagas({ store: new MemoryStore(), sagas: all });
  const run = await sagas.start(checkout, 'o', order);
  await expect(run.result()).rejects.toMatchObject({ code: 'SAGA_COMPENSATED' });
  expect((await sagas.describe('o')).steps).toMatchObject({ goods: 'undone', money: 'failed' });
  expect((await sagas.describe('o/money')).steps).toMatchObject({ charge: 'failed' });
});

it('names a service that is down, instead of its socket', async () => {
  const [port] = await freePorts(1);
  const { addresses } = await shop(() => {});
  const { checkout, all } = checkoutSagas({ ...addresses, goods: `http://127.0.0.1:${port}` }, 1);
  await using sagas = await openSagas({ store: new MemoryStore(), sagas: all });
  // The saga never ends, because its compensation needs the same service.
  await sagas.start(checkout, 'o', order);
  const cause = async () => (await sagas.describe('o')).cause?.message;
  await expect.poll(cause, { timeout: 30_000 }).toBe('the goods service did not answer');
});

it('finishes an order that version 1 has stored, under the id of its interrupted charge', async () => {
  let hangs = true;
  const { calls, all } = await shop(
    (call) => hangs && call === 'money move o' && new Promise(() => {}),
  );
  const store = new MemoryStore();
  const version1 = all.filter(({ name, version }) => name === 'checkout' && version === 1);
  const before = await openSagas({ store, sagas: version1 });
  await before.startByName('checkout', 'o', order);
  await expect.poll(() => calls, { timeout: 60_000 }).toContain('money move o');
  await before.close({ graceMs: 0 });
  hangs = false;
  await using sagas = await openSagas({ store, sagas: all });
  await sagas.result('o');
  expect(calls.slice(3)).toEqual(['money move o', 'parcels move o', 'orders complete o']);
});
