/** Mutation tests of purges and of isolation. `npm run planted -- gateway` prints the table. */
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';
import { ISOLATION_BUGS, openIsolation } from './cache/isolation-scenario.ts';
import { MUTANTS, runPurges } from './cache/purge-scenario.ts';

export async function run(options: SoakOptions): Promise<{ bugs: CaughtBug[] }> {
  const bugs: CaughtBug[] = [];
  for (const [name, mutate] of Object.entries(MUTANTS)) {
    const attempt = (seed: number) =>
      runPurges(seed, mutate).then(
        () => undefined,
        // The same seed must pass without the bug, or the failure proves nothing.
        async ({ message }: Error) => ({ ...(await runPurges(seed)), message }),
      );
    bugs.push(await findPlantedBug(`a gateway ${name}`, options, attempt));
  }
  await using isolation = await openIsolation();
  for (const [name, bug] of Object.entries(ISOLATION_BUGS)) {
    const attempt = (seed: number) =>
      isolation.run(seed, bug).then(
        () => undefined,
        async ({ message }: Error) => ({ ...(await isolation.run(seed)), message }),
      );
    bugs.push(await findPlantedBug(`a cache ${name}`, options, attempt));
  }
  return { bugs };
}
