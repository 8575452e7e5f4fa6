/** Soak test: `npm run soak -- gateway`. Each seed runs the purge protocol and the isolation test. */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { openIsolation } from './cache/isolation-scenario.ts';
import { runPurges } from './cache/purge-scenario.ts';

export async function run(options: SoakOptions): Promise<SoakResult> {
  await using isolation = await openIsolation();
  return await soak(options, async (seed) => {
    await isolation.run(seed);
    return runPurges(seed);
  });
}
