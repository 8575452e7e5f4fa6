/** No response reaches another user unless the origin declared it shareable. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ISOLATION_BUGS, type Isolation, openIsolation } from './isolation-scenario.ts';

const SEEDS = 250;

let isolation: Isolation;
beforeAll(async () => {
  isolation = await openIsolation();
});
afterAll(() => isolation[Symbol.asyncDispose]());

it('random requests of several users leak nothing, in any cache mode', async () => {
  let shared = 0;
  for (let seed = 1; seed <= SEEDS; seed += 1) shared += (await isolation.run(seed)).shared;
  // A gateway that cached nothing would leak nothing either.
  expect(shared).toBeGreaterThan(SEEDS / 4);
}, 300_000);

it.each(Object.entries(ISOLATION_BUGS))(
  'a cache that %s is caught',
  async (_, bug) => {
    const runAll = async (): Promise<void> => {
      for (let seed = 1; seed <= SEEDS; seed += 1) await isolation.run(seed, bug);
    };
    await expect(runAll()).rejects.toThrow(/ got (a|the) /);
  },
  300_000,
);
