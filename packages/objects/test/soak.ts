/** Soak test: `npm run soak -- objects`. Each seed is one run of each scenario. */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { runRestores } from './simulation/restore-scenario.ts';
import { runObjects } from './simulation/scenario.ts';

export function run(options: SoakOptions): Promise<SoakResult> {
  return soak(options, async (seed) => {
    const { restores, adoptedCopies } = await runRestores(seed);
    return { ...(await runObjects(seed)), restores, adoptedCopies };
  });
}
