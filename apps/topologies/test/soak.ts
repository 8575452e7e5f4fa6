/**
 * `npm run soak -- topologies`: transactions over sharded Raft, with moves and crashes.
 * With `--scenario indexes`: transactions over the indexes of a sharded store.
 * With `--scenario plain-calls`: plain calls beside transactions.
 * With `--scenario TOPOLOGY`: operator faults against that topology.
 */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { runOperatorFaults } from './operator/scenario.ts';
import { TOPOLOGIES } from './operator/topologies.ts';
import { runIndexes } from './transactions/indexes.ts';
import { runPlainCalls } from './transactions/plain-calls.ts';
import { runShardedRaft } from './transactions/sharded-raft.ts';

export const scenarios: readonly string[] = [...Object.keys(TOPOLOGIES), 'indexes', 'plain-calls'];

export function run(options: SoakOptions, topology?: string): Promise<SoakResult> {
  if (topology === undefined) return soak(options, runShardedRaft);
  if (topology === 'indexes') return soak(options, runIndexes);
  if (topology === 'plain-calls') return soak(options, runPlainCalls);
  return soak(options, (seed) => runOperatorFaults(TOPOLOGIES[topology]!, seed));
}
