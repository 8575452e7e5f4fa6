/** Soak test: `npm run soak -- journal`. Each seed is one complete run. */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { runJournal } from './simulation/scenario.ts';

export function run(options: SoakOptions): Promise<SoakResult> {
  return soak(options, runJournal);
}
