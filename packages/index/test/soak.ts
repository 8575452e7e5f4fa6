/** `npm run soak -- index`: a random kind of index and of source, on a disk that crashes. */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { runCrashes } from './simulation/crashes.ts';

/** Short histories are cheap. Every fifth seed has a long one, in which segments merge. */
const SHORT = { steps: 5, crashes: 1 };

export function run(options: SoakOptions): Promise<SoakResult> {
  return soak(options, (seed) => runCrashes(seed, seed % 5 === 0 ? {} : SHORT));
}
