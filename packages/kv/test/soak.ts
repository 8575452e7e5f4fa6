/** Soak test: `npm run soak -- kv`. Each seed is one complete run. */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { runSingleNode } from './simulation/single-node.ts';

export function run(options: SoakOptions): Promise<SoakResult> {
  return soak(options, runSingleNode);
}
