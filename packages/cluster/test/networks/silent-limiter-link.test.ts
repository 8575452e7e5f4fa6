import { expect, it } from 'vitest';
import { openRateLimiter } from '../../src/services.ts';
import { exactly, Network, THREE } from './network.ts';

it.each([
  ['no decision', {}, 'fulfilled'],
  ['one decision, if it has a timeout', { timeoutMs: 1_000 }, 'rejected'],
])("a silent link to the leader costs a client's rate limiter %s", async (_, timeout, first) => {
  await using network = new Network(THREE, undefined, { network: { detect: exactly(60_000) } });
  await network.started();
  const client = await network.client('client');
  const options = { limit: 1_000, windowMs: 1_000, ...timeout };
  const limiter = await network.run(openRateLimiter(client, 'api', options));
  await network.run(limiter.decide('key'));

  network.cut('client', network.leaders().cluster!);
  const outcomes: string[] = [];
  for (let i = 0; i < 3; i += 1) {
    const [settled] = await network.run(Promise.allSettled([limiter.decide('key')]));
    outcomes.push(settled.status);
    await network.world.runFor(1_500);
  }
  expect(outcomes).toEqual([first, 'fulfilled', 'fulfilled']);
});
