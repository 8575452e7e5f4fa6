/** `npm run soak -- shard`: moves, splits, merges and index builds under faults. */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { runSharded } from './simulation/scenario.ts';

export function run(options: SoakOptions): Promise<SoakResult> {
  return soak(options, runSharded);
}
