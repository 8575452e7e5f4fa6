/** `npm run soak -- cluster`: each seed runs all four scenarios. */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { runJournal } from './simulation/journal-scenario.ts';
import { runRecovery } from './simulation/recovery-scenario.ts';
import { runRing } from './simulation/ring-scenario.ts';
import { runCluster } from './simulation/scenario.ts';

export function run(options: SoakOptions): Promise<SoakResult> {
  return soak(options, async (seed) => ({
    ...(await runJournal(seed)),
    ...(await runRecovery(seed)),
    ...(await runRing(seed)),
    ...(await runCluster(seed)),
  }));
}
