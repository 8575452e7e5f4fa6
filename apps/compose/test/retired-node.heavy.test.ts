import { expect, it, onTestFinished } from 'vitest';
import { NODES } from '../src/rules.ts';
import { Simulated } from '../src/simulated.ts';

it.each(NODES)('the sagas of %s continue elsewhere if it retires and keeps running', async (id) => {
  const nodes = new Simulated(1, () => {});
  onTestFinished(() => nodes.close());
  const other = NODES.find((each) => each !== id)!;

  await nodes.run(Promise.all(NODES.map((each) => nodes.start(each, { init: true }))));
  await nodes.run(nodes.shop(id).placeNextOrder());
  const [placed] = await nodes.run(nodes.shop(other).latestOrders());
  await nodes.run(nodes.shop(other).retire(id));
  await nodes.run(nodes.sleep(1_000));
  await nodes.run(nodes.shop(other).pay(placed!.id, true));
  await nodes.run(nodes.sleep(15_000));

  const [order] = await nodes.run(nodes.shop(other).latestOrders());
  expect(NODES.filter((each) => each !== id)).toContain(order!.ship);
  await nodes.run(nodes.stop(id));
});
