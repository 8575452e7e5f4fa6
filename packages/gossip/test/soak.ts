/** The long simulation: `npm run soak -- gossip`. */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { runCluster } from './simulation/scenario.ts';

export function run(options: SoakOptions): Promise<SoakResult> {
  return soak(options, (seed) => runCluster(seed));
}
