/** The long simulations: `npm run soak -- compose [--scenario shop|ring]`. */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { runRing } from './simulation/ring-scenario.ts';
import { runShop } from './simulation/scenario.ts';

export const scenarios: readonly string[] = ['shop', 'ring'];

export function run(options: SoakOptions, only?: string): Promise<SoakResult> {
  return soak(options, async (seed) => ({
    ...(only !== 'ring' && (await runShop(seed))),
    ...(only !== 'shop' && (await runRing(seed))),
  }));
}
