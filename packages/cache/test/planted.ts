/**
 * Clusters with one wrong decision each: the simulation, which sees only what callers get, has to
 * notice. `npm run planted -- cache` prints the table, with the mistakes of write-behind-bugs.ts.
 */
import type { Clock } from '@ds/clock';
import { type CaughtBug, hunt, SimulationError, type SoakOptions } from '@ds/sim';
import type { ClusterRules } from '../src/cluster/safety-rules.ts';
import { BroadcastDeletions, ClusterCache, type ClusterCacheOptions } from '../src/cluster.ts';
import { runBroadcast } from './cluster/broadcast-scenario.ts';
import { type CacheFactory, runCluster } from './cluster/scenario.ts';
import { lateCaller } from './cluster/stories.ts';
import { huntWriteBehindBug, WRITE_BEHIND_BUGS } from './write-behind-bugs.ts';

interface PlantedBug {
  readonly name: string;
  readonly rules?: Partial<ClusterRules>;
  readonly clock?: (clock: Clock) => Clock;
  /** What has to happen for it to show. */
  readonly shownBy?: 'sleeps' | 'changes';
  /** Takes hundreds of seeds: for `npm run planted`, and not for each test run. */
  readonly isRare?: true;
  /** Instead of a whole cluster. Returns what was wrong. */
  readonly story?: (create: CacheFactory, seed: number) => Promise<string | undefined>;
}

/** Both readings stand still while the machine sleeps. */
function sleepy(clock: Clock): Clock {
  return {
    now: () => clock.monotonic(),
    monotonic: () => clock.monotonic(),
    setTimer: (delayMs, fire) => clock.setTimer(delayMs, fire),
  };
}

/** Heeds only what it hears. */
class Heedless extends BroadcastDeletions<number> {
  protected override isGap(): boolean {
    return false;
  }
}

async function deafToGaps(_: CacheFactory, seed: number): Promise<string | undefined> {
  try {
    await runBroadcast(seed, (options) => new Heedless(options));
    return undefined;
  } catch (error) {
    await runBroadcast(seed);
    return String(error);
  }
}

export const plantedBugs: readonly PlantedBug[] = [
  { name: 'a load that began before a deletion is kept', rules: { mayKeep: () => true } },
  {
    name: 'a holder goes on when its owner knows it no longer',
    rules: { isRenewed: () => true },
    shownBy: 'sleeps',
  },
  { name: 'a deletion does not wait for holders', rules: { toWaitFor: () => [] } },
  {
    name: 'what was kept under an older view still counts',
    rules: { isStillOwned: () => true },
    shownBy: 'changes',
  },
  {
    name: 'a new owner confirms before the leases of the former one have run out',
    rules: { confirmsFromMs: (start) => start.atMs },
    shownBy: 'changes',
  },
  {
    name: 'a new owner hands out values while others still ask the former one',
    rules: { grantsFromMs: (start) => start.atMs },
    shownBy: 'changes',
  },
  {
    name: 'an owner with an older view than the asker confirms',
    rules: { isAbreast: () => true },
    isRare: true,
  },
  {
    name: 'an owner does not allow for clocks that drift',
    rules: { waitMs: (leaseMs) => leaseMs },
    isRare: true,
  },
  {
    name: 'callers join a fetch that no lease covers',
    rules: { mayJoin: () => true },
    // Chance needs thousands of seeds for this.
    story: lateCaller,
  },
  { name: 'a missed message is not noticed', story: deafToGaps },
  { name: 'a lease outlives the sleep of its machine', clock: sleepy, shownBy: 'sleeps' },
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

/** Runs seed after seed until one notices the bug; without the bug that seed has to pass. */
export function huntBug(bug: PlantedBug, options: SoakOptions): Promise<CaughtBug> {
  return hunt(bug.name, options, async (seed) => {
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
