import { ManualClock } from '@ds/clock/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';
import { ClientStores, checkRequest } from '../../src/stores/client/client-stores.ts';

it('a store() call that no member answers is reported with its cause and remedy', async () => {
  const [clock, network] = [new ManualClock(), new MemoryNetwork()];
  const [silent, transport] = [network.join('a'), network.join('client')];
  const problems: string[] = [];
  const stores = new ClientStores({
    transport,
    clock,
    random: () => 0.5,
    servers: () => ['a'],
    onProblem: (problem) => void problems.push(problem),
  });
  const opening = stores.store(checkRequest('orders', undefined, {}), new AbortController().signal);
  const failed = expect(opening).rejects.toThrow();
  for (let step = 0; step < 101; step += 1) await clock.run(100);
  await stores.close();
  await Promise.all([failed, silent.close(), transport.close()]);
  expect(problems).toEqual([
    "store('orders') has waited for 10 seconds: 'a' did not answer within 4000 ms. A new store " +
      'needs a majority of the voters; run `ds-cluster status`',
  ]);
});
