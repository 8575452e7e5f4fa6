/**
 * `npm run soak -- replication [--scenario TOPOLOGY]`: every seed on every topology, under all the
 * faults that it tolerates.
 */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { runChain } from './chain/scenario.ts';
import { runMultiLeader } from './multi-leader/scenario.ts';
import { runLeaderless } from './simulation/scenario.ts';
import { runSingleLeader } from './single-leader/scenario.ts';

const TOPOLOGIES: Readonly<Record<string, (seed: number) => Promise<object>>> = {
  leaderless: runLeaderless,
  'multi-leader': runMultiLeader,
  chain: runChain,
  'single-leader': runSingleLeader,
};

export const scenarios: readonly string[] = Object.keys(TOPOLOGIES);

/** `seeds` of the result is the number that every selected topology completed. */
export async function run(options: SoakOptions, only?: string): Promise<SoakResult> {
  const failed: SoakResult['failed'] = [];
  const coverage: SoakResult['coverage'] = {};
  let { seeds } = options;
  for (const topology of only === undefined ? scenarios : [only]) {
    const progress = (text: string): void => options.progress(`${topology}: ${text}`);
    const result = await soak({ ...options, progress }, TOPOLOGIES[topology]!);
    seeds = Math.min(seeds, result.seeds);
    for (const { seed, message } of result.failed) {
      failed.push({ seed, message: `${topology}: ${message}` });
    }
    for (const [name, count] of Object.entries(result.coverage)) {
      coverage[`${topology}.${name}`] = count;
    }
  }
  return { seeds, failed, coverage };
}
