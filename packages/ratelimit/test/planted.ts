/**
 * The shared limit with one mistake each: the simulation, which sees what callers see, has to
 * notice. `npm run planted -- ratelimit` prints the table.
 */
import { type CaughtBug, hunt, type SoakOptions } from '@ds/sim';
import { Violation } from './simulation/checker.ts';
import { type Planted, runLeases } from './simulation/scenario.ts';

export const plantedBugs: Readonly<Record<string, Planted>> = {
  'what was lent before a crash is lent again': { rules: { sureLevel: () => Infinity } },
  'buckets refill by the wall clock': { usesWallClock: true },
  'a lease counts as unspent when nothing was heard of it': {
    rules: { unheardRest: (lent) => lent },
  },
  'what is given back counts as often as it is heard': { rules: { givenBack: (rest) => rest } },
  'what a caller gives back counts twice': {
    rules: { refunded: (tokens, cost) => tokens + 2 * cost },
  },
  // The first owner waits as it should; one that follows does not.
  'two owners lend in two epochs': {
    rules: { opensAtMs: (sinceMs, leaseMs) => sinceMs + (sinceMs < 300 ? leaseMs : 0) },
  },
};

/** Runs seed after seed until one notices. */
export function huntLeases(name: string, options: SoakOptions): Promise<CaughtBug> {
  return hunt(name, options, async (seed) => {
    try {
      await runLeases(seed, plantedBugs[name]);
      return undefined;
    } catch (error) {
      // Who is served too late has met another mistake.
      if (!(error instanceof Violation)) return undefined;
      return { events: error.decisions, message: error.message };
    }
  });
}

export async function run(options: SoakOptions): Promise<{ bugs: CaughtBug[] }> {
  const bugs: CaughtBug[] = [];
  for (const name of Object.keys(plantedBugs)) bugs.push(await huntLeases(name, options));
  return { bugs };
}
