/** `npm run planted -- shard`: are the planted bugs caught? */
import type { CaughtBug, SoakOptions } from '@ds/sim';
import { findBug } from './mutants.ts';
import { SHARDED } from './simulation/plants.ts';

export async function run(options: SoakOptions): Promise<{ bugs: CaughtBug[] }> {
  const bugs: CaughtBug[] = [];
  for (const name of Object.keys(SHARDED.plants)) bugs.push(await findBug(SHARDED, name, options));
  return { bugs };
}
