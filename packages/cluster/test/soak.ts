/**
 * `npm run soak -- cluster`: each seed runs four scenarios of the cluster's own state, and some seeds
 * the costlier ones of stores. `--scenario NAME` runs one of those for every seed.
 */

import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { runAvailability } from './networks/scenario.ts';
import { runOneMemberAvailability } from './one-member/availability-scenario.ts';
import { runOneMemberGrants } from './one-member/grants-scenario.ts';
import { runGrants } from './operations/grants-scenario.ts';
import { runOperations } from './operations/scenario.ts';
import { runConversion } from './raft-store/conversion-scenario.ts';
import { runBankOnCluster, runModelOnCluster } from './raft-store/on-cluster.ts';
import { runBackup } from './simulation/backup-scenario.ts';
import { runJournal } from './simulation/journal-scenario.ts';
import { runRecovery } from './simulation/recovery-scenario.ts';
import { runRing } from './simulation/ring-scenario.ts';
import { runCluster } from './simulation/scenario.ts';
import { runStores } from './stores/scenario.ts';
import { runWork } from './work/scenario.ts';

/** By name: a scenario of stores, and one of how many seeds runs it. */
const COSTLY: Readonly<Record<string, [run: (seed: number) => Promise<object>, every: number]>> = {
  availability: [runAvailability, 10],
  'availability-one-member': [runOneMemberAvailability, 50],
  'grants-one-member': [runOneMemberGrants, 50],
  operations: [(seed) => runOperations(seed), 20],
  grants: [(seed) => runGrants(seed), 20],
  'raft-store': [runBankOnCluster, 50],
  work: [runWork, 50],
  features: [runModelOnCluster, 50],
  stores: [runStores, 50],
  conversion: [runConversion, 100],
  backup: [runBackup, 100],
};

export const scenarios: readonly string[] = Object.keys(COSTLY);

export function run(options: SoakOptions, scenario?: string): Promise<SoakResult> {
  if (scenario !== undefined) return soak(options, COSTLY[scenario]![0]);
  return soak(options, async (seed) => {
    const counts = {};
    for (const [runCostly, every] of Object.values(COSTLY)) {
      if (seed % every === 0) Object.assign(counts, await runCostly(seed / every));
    }
    return {
      ...counts,
      ...(await runJournal(seed)),
      ...(await runRecovery(seed)),
      ...(await runRing(seed)),
      ...(await runCluster(seed)),
    };
  });
}
