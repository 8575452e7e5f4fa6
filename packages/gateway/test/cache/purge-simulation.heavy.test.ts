import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { MUTANTS, runPurges } from './purge-scenario.ts';

simulation('a purge reaches every gateway despite crashes and partitions', { seeds: 100 }, (seed) =>
  runPurges(seed),
);

it.each(Object.entries(MUTANTS))('a gateway that %s is caught', async (_name, mutate) => {
  const explore = async (): Promise<void> => {
    for (let seed = 1; seed <= 300; seed += 1) await runPurges(seed, mutate);
  };
  await expect(explore()).rejects.toThrow('trusts an old');
});
