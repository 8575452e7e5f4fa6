/** `npm run soak -- replication`: the leaderless store under every fault that it tolerates. */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { runLeaderless } from './simulation/scenario.ts';

export function run(options: SoakOptions): Promise<SoakResult> {
  return soak(options, (seed) => runLeaderless(seed));
}
