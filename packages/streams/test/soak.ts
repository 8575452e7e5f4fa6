/** `npm run soak -- streams`: a job under faults must give the results of an undisturbed run. */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { simulate } from './simulation/jobs.ts';

export function run(options: SoakOptions): Promise<SoakResult> {
  return soak(options, (seed) => simulate(seed));
}
