/** `npm run soak -- topologies`: transactions over sharded Raft, with moves and crashes. */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { runShardedRaft } from './transactions/sharded-raft.ts';

export function run(options: SoakOptions): Promise<SoakResult> {
  return soak(options, runShardedRaft);
}
