/** `npm run planted -- replication [--scenario TOPOLOGY]`: are the planted bugs caught? */
import type { CaughtBug, SoakOptions } from '@ds/sim';
import { CHAIN } from './chain/plants.ts';
import { MULTI_LEADER } from './multi-leader/plants.ts';
import { findBug, type Mutants } from './mutants.ts';
import { LEADERLESS } from './simulation/plants.ts';
import { SINGLE_LEADER } from './single-leader/plants.ts';

const TOPOLOGIES: Readonly<Record<string, Mutants>> = {
  leaderless: LEADERLESS,
  'multi-leader': MULTI_LEADER,
  chain: CHAIN,
  'single-leader': SINGLE_LEADER,
};

export const scenarios: readonly string[] = Object.keys(TOPOLOGIES);

export async function run(options: SoakOptions, only?: string): Promise<{ bugs: CaughtBug[] }> {
  const bugs: CaughtBug[] = [];
  for (const topology of only === undefined ? scenarios : [only]) {
    const mutants = TOPOLOGIES[topology]!;
    for (const name of Object.keys(mutants.plants)) {
      bugs.push({ ...(await findBug(mutants, name, options)), name: `${topology}: ${name}` });
    }
  }
  return { bugs };
}
