/**
 * Mutation tests: each cluster has one faulty rule, which the simulation must detect from callers'
 * results alone. `npm run planted -- cache` prints the table, including write-behind-bugs.ts.
 */
import type { Clock } from '@ds/clock';
import { type CaughtBug, findPlantedBug, SimulationError, type SoakOptions } from '@ds/sim';
import type { ClusterRules } from '../src/cluster/safety-rules.ts';
import { ClusterCache, type ClusterCacheOptions, InvalidationBus } from '../src/cluster.ts';
import { runBroadcast } from './cluster/broadcast-scenario.ts';
import { type CacheFactory, runCluster } from './cluster/scenario.ts';
import { lateCaller } from './cluster/stories.ts';
import { huntWriteBehindBug, WRITE_BEHIND_BUGS } from './write-behind-bugs.ts';

interface PlantedBug {
  readonly name: string;
  readonly rules?: Partial<ClusterRules>;
  readonly clock?: (clock: Clock) => Clock;
  /** The fault that exposes the bug. */
  readonly shownBy?: 'sleeps' | 'changes';
  /** Needs hundreds of seeds, so only `npm run planted` runs it. */
  readonly isRare?: true;
  /** A scripted run that replaces the full simulation. Returns the violation, if any. */
  readonly story?: (create: CacheFactory, seed: number) => Promise<string | undefined>;
}

/** A clock whose wall time also stops during a suspend. */
function sleepy(clock: Clock): Clock {
  return {
    now: () => clock.monotonic(),
    monotonic: () => clock.monotonic(),
    setTimer: (delayMs, fire) => clock.setTimer(delayMs, fire),
  };
}

/** A bus that never detects gaps. */
class GapIgnoringBus extends InvalidationBus<number> {
  protected override isGap(): boolean {
    return false;
  }
}

async function deafToGaps(_: CacheFactory, seed: number): Promise<string | undefined> {
  try {
    await runBroadcast(seed, (options) => new GapIgnoringBus(options));
    return undefined;
  } catch (error) {
    await runBroadcast(seed);
    return String(error);
  }
}

export const plantedBugs: readonly PlantedBug[] = [
  { name: 'a load that began before a deletion is kept', rules: { mayKeep: () => true } },
  {
    name: 'a sharer keeps serving after its owner drops the lease',
    rules: { isRenewed: () => true },
    shownBy: 'sleeps',
  },
  { name: 'a deletion does not wait for sharers', rules: { toWaitFor: () => [] } },
  {
    name: 'entries from an earlier ownership stay valid',
    rules: { isStillOwned: () => true },
    shownBy: 'changes',
  },
  {
    name: "a new owner confirms before the previous owner's leases expire",
    rules: { confirmsFromMs: (start) => start.atMs },
    shownBy: 'changes',
  },
  {
    name: 'a new owner serves values while other nodes still use the previous one',
    rules: { grantsFromMs: (start) => start.atMs },
    shownBy: 'changes',
  },
  {
    name: "an owner confirms with an older view than the requester's",
    rules: { isAbreast: () => true },
    isRare: true,
  },
  {
    name: 'an owner ignores clock drift',
    rules: { waitMs: (leaseMs) => leaseMs },
    isRare: true,
  },
  {
    name: 'callers join a fetch that no lease covers',
    rules: { mayJoin: () => true },
    // Random runs need thousands of seeds to find this.
    story: lateCaller,
  },
  { name: 'a missed message is not noticed', story: deafToGaps },
  { name: 'a lease survives a host suspend', clock: sleepy, shownBy: 'sleeps' },
];

function createWith({ rules = {}, clock }: PlantedBug) {
  return (options: ClusterCacheOptions<number>): ClusterCache<number> => {
    class Planted extends ClusterCache<number> {
      protected override get rules(): ClusterRules {
        return { ...super.rules, ...rules };
      }
    }
    return new Planted({ ...options, ...(clock && { clock: clock(options.clock!) }) });
  };
}

/** Runs seeds until one detects the bug. That seed must pass without the bug. */
export function huntBug(bug: PlantedBug, options: SoakOptions): Promise<CaughtBug> {
  return findPlantedBug(bug.name, options, async (seed) => {
    if (bug.story !== undefined) {
      const message = await bug.story(createWith(bug), seed);
      return message === undefined ? undefined : { events: 1, message };
    }
    let events = 0;
    const onEnd = (count: number): void => {
      events = count;
    };
    try {
      await runCluster(seed, undefined, { create: createWith(bug), always: bug.shownBy, onEnd });
      return undefined;
    } catch (error) {
      if (!(error instanceof SimulationError) || error.code !== 'SIM_VIOLATED') throw error;
      await runCluster(seed, undefined, { always: bug.shownBy });
      return { events, message: error.message };
    }
  });
}

export async function run(options: SoakOptions): Promise<{ bugs: CaughtBug[] }> {
  const bugs: CaughtBug[] = [];
  for (const bug of plantedBugs) bugs.push(await huntBug(bug, options));
  for (const bug of WRITE_BEHIND_BUGS) bugs.push(await huntWriteBehindBug(bug, options));
  return { bugs };
}
