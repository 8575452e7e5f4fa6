/**
 * Mutation tests of the distributed limiter. The simulation must detect each bug from callers'
 * results. `npm run planted -- ratelimit` prints the table.
 */
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';
import { Violation } from './simulation/checker.ts';
import { type Planted, runLeases } from './simulation/scenario.ts';

export const plantedBugs: Readonly<Record<string, Planted>> = {
  'tokens leased before a crash are leased again': { rules: { sureLevel: () => Infinity } },
  'buckets refill by the wall clock': { usesWallClock: true },
  'an unreturned lease counts as unspent': {
    rules: { unheardRest: (lent) => lent },
  },
  'a duplicated lease return is credited twice': { rules: { givenBack: (rest) => rest } },
  'a refund is credited twice': {
    rules: { refunded: (tokens, cost) => tokens + 2 * cost },
  },
  // The first owner waits correctly, but its successors do not.
  'two owners lend in two epochs': {
    rules: { opensAtMs: (sinceMs, leaseMs) => sinceMs + (sinceMs < 300 ? leaseMs : 0) },
  },
};

/** Runs seeds until one detects the bug. */
export function huntLeases(name: string, options: SoakOptions): Promise<CaughtBug> {
  return findPlantedBug(name, options, async (seed) => {
    try {
      await runLeases(seed, plantedBugs[name]);
      return undefined;
    } catch (error) {
      // A liveness failure does not count as detecting this bug.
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
