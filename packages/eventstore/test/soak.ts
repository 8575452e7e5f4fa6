/** Soak test: `npm run soak -- eventstore`. Each seed is one complete run of the bank. */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { runBank } from './simulation/scenario.ts';

export function run(options: SoakOptions): Promise<SoakResult> {
  return soak(options, runBank);
}
