/** The long simulations: `npm run soak -- compose [--scenario shop|ring|deploy|web|year|week]`. */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { runDeploy } from './simulation/deploy-scenario.ts';
import { runRing } from './simulation/ring-scenario.ts';
import { runShop } from './simulation/scenario.ts';
import { runWebTier } from './simulation/web-scenario.ts';
import { runWeek } from './simulation/week/scenario.ts';
import { runYear } from './simulation/year/scenario.ts';

const SCENARIOS = {
  shop: runShop,
  ring: runRing,
  deploy: (seed: number) => runDeploy(seed, 'faulty'),
  web: runWebTier,
  year: runYear,
  week: runWeek,
};

export const scenarios: readonly string[] = Object.keys(SCENARIOS);

export function run(options: SoakOptions, only?: string): Promise<SoakResult> {
  return soak(options, async (seed) => {
    const counts = {};
    for (const [name, scenario] of Object.entries(SCENARIOS))
      if (only === undefined || only === name) Object.assign(counts, await scenario(seed));
    return counts;
  });
}
