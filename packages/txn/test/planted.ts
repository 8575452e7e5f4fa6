/** `npm run planted -- txn`: are the planted bugs caught? */
import type { CaughtBug, SoakOptions } from '@ds/sim';
import { findBug } from './mutants.ts';
import { MUTANTS } from './simulation/plants.ts';

export async function run(options: SoakOptions): Promise<{ bugs: CaughtBug[] }> {
  const bugs: CaughtBug[] = [];
  for (const mutants of MUTANTS) {
    for (const name of Object.keys(mutants.plants))
      bugs.push(await findBug(mutants, name, options));
  }
  return { bugs };
}
