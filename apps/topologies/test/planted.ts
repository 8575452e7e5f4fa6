/** `npm run planted -- topologies [--scenario NAME]`: do the scenarios catch bugs? */
import type { CaughtBug, SoakOptions } from '@ds/sim';
import { findBug } from './operator/plants.ts';
import { TOPOLOGIES } from './operator/topologies.ts';
import { findIndexBug, INDEX_MUTANTS } from './transactions/index-plants.ts';
import { PLAIN_MUTANTS } from './transactions/plain-plants.ts';

const OF_TRANSACTIONS = new Map([
  ['indexes', INDEX_MUTANTS],
  ['plain-calls', PLAIN_MUTANTS],
]);

export const scenarios: readonly string[] = [...Object.keys(TOPOLOGIES), ...OF_TRANSACTIONS.keys()];

export async function run(options: SoakOptions, only?: string): Promise<{ bugs: CaughtBug[] }> {
  const bugs: CaughtBug[] = [];
  for (const name of only === undefined ? scenarios : [only]) {
    const mutants = OF_TRANSACTIONS.get(name);
    if (mutants) {
      for (const bug of Object.keys(mutants.plants)) {
        bugs.push({
          ...(await findIndexBug(mutants, bug, options)),
          name: `${name}: ${bug}`,
        });
      }
      continue;
    }
    const topology = TOPOLOGIES[name]!;
    for (const bug of Object.keys(topology.plants)) {
      bugs.push({ ...(await findBug(topology, bug, options)), name: `${name}: ${bug}` });
    }
  }
  return { bugs };
}
