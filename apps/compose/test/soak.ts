/** The long simulation: `npm run soak -- compose`. */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { runRing } from './simulation/ring-scenario.ts';
import { runShop } from './simulation/scenario.ts';

export function run(options: SoakOptions): Promise<SoakResult> {
  return soak(options, async (seed) => ({ ...(await runShop(seed)), ...(await runRing(seed)) }));
}
