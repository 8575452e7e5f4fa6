/**
 * Mutation tests: each cluster has one faulty rule, which the simulation must detect from callers'
 * results alone. `npm run planted -- cache` prints the table, including write-behind-bugs.ts.
 */
import type { Clock } from '@ds/clock';
import { type Patch, throwsWithPatch, withPatch } from '@ds/internal/planted';
import {
  type Catch,
  type CaughtBug,
  findPlantedBug,
  SimulationError,
  type SoakOptions,
} from '@ds/sim';
import { huntWriteBehindBug, WRITE_BEHIND_BUGS } from './write-behind-bugs.ts';

const SOURCES = 'packages/cache/src/cluster';
const CACHE = 'packages/cache/src/cache.ts';

type Attempt = (seed: number) => Promise<Catch | undefined>;

interface PlantedBug {
  readonly name: string;
  readonly patch?: Patch;
  readonly clock?: (clock: Clock) => Clock;
  /** The fault that exposes the bug. */
  readonly shownBy?: 'sleeps' | 'changes';
  /** Needs hundreds of seeds, so only `npm run planted` runs it. */
  readonly isRare?: true;
  /** A simpler run that replaces the full simulation. */
  readonly story?: (patch: Patch) => Attempt;
}

/** A clock whose wall time also stops during a suspend. */
function sleepy(clock: Clock): Clock {
  return {
    now: () => clock.monotonic(),
    monotonic: () => clock.monotonic(),
    setTimer: (delayMs, fire) => clock.setTimer(delayMs, fire),
  };
}

type Story = () => Promise<string | undefined>;

function scripted(name: string, file = 'stories.ts'): (patch: Patch) => Attempt {
  const url = new URL(`./cluster/${file}`, import.meta.url);
  return (patch) =>
    withPatch<Record<string, Story>>(url, patch, async (stories) => {
      const message = await stories[name]!();
      return message === undefined ? undefined : { events: 1, message };
    });
}

const released = (name: string) => scripted(name, 'release-stories.ts');

function broadcast(patch: Patch): Attempt {
  const url = new URL('./cluster/broadcast-scenario.ts', import.meta.url);
  return throwsWithPatch<typeof import('./cluster/broadcast-scenario.ts')>(
    url,
    patch,
    ({ runBroadcast }, seed) => runBroadcast(seed),
  );
}

function staleness(patch: Patch): Attempt {
  const url = new URL('./unit/staleness-scenario.ts', import.meta.url);
  return throwsWithPatch<typeof import('./unit/staleness-scenario.ts')>(
    url,
    patch,
    ({ runStaleness }, seed) => runStaleness(seed),
  );
}

export const plantedBugs: readonly PlantedBug[] = [
  {
    name: 'a load that began before a deletion is kept',
    patch: [
      {
        file: `${SOURCES}/directory.ts`,
        find: 'if (grant?.token !== token) return false;',
        replace: '',
      },
      {
        file: `${SOURCES}/directory.ts`,
        find: 'isStillOwned(grant.epoch',
        replace: 'grant === undefined || isStillOwned(grant.epoch',
      },
    ],
  },
  {
    name: 'a sharer keeps serving after its owner drops the lease',
    patch: {
      file: `${SOURCES}/cluster-cache.ts`,
      find: "if (response.type === 'done')",
      replace: 'if (true)',
    },
    shownBy: 'sleeps',
  },
  {
    name: 'a deletion does not wait for sharers',
    patch: { file: `${SOURCES}/directory.ts`, find: 'new Set(holders)', replace: 'new Set()' },
  },
  {
    name: 'entries from an earlier ownership stay valid',
    patch: {
      file: `${SOURCES}/ownership-tracker.ts`,
      find: 'start !== undefined && epoch >= start.epoch',
      replace: 'true',
    },
    shownBy: 'changes',
  },
  {
    name: "a new owner confirms before the previous owner's leases expire",
    patch: {
      file: `${SOURCES}/directory.ts`,
      find: 'start.atMs + viewLagMs + this.#waitMs',
      replace: 'start.atMs',
    },
    shownBy: 'changes',
  },
  {
    name: 'a new owner serves values while other nodes still use the previous one',
    patch: {
      file: `${SOURCES}/directory.ts`,
      find: '|| nowMs < start.atMs + viewLagMs',
      replace: '|| nowMs < start.atMs',
    },
    shownBy: 'changes',
  },
  {
    name: "an owner confirms with an older view than the requester's",
    patch: {
      file: `${SOURCES}/directory.ts`,
      find: 'start === undefined || isBehind',
      replace: 'start === undefined',
    },
    isRare: true,
  },
  {
    name: 'a tag is deleted under a view from before the call',
    patch: {
      file: `${SOURCES}/cluster-cache.ts`,
      find: "scope.by === 'key' ? this.#ownership.lastView : undefined",
      replace: 'this.#ownership.lastView',
    },
    story: scripted('lapsedView'),
  },
  {
    name: 'an owner ignores clock drift',
    patch: {
      file: `${SOURCES}/directory.ts`,
      find: '(leaseMs * (1 + maxClockDrift)) / (1 - maxClockDrift)',
      replace: 'leaseMs',
    },
    isRare: true,
  },
  {
    name: 'callers join a fetch that no lease covers',
    patch: {
      file: `${SOURCES}/remote-fetch.ts`,
      find: 'cover === undefined || cover.holds(clock)',
      replace: 'true',
    },
    // Random runs need thousands of seeds to find this.
    story: scripted('lateCaller'),
  },
  {
    name: 'a sharer confirms a revocation, and keeps its lease',
    patch: {
      file: `${SOURCES}/cluster-cache.ts`,
      find: 'this.#leases.revoke(owner);',
      replace: '',
    },
    story: released('reachableSharer'),
  },
  {
    name: 'an owner releases its keys before its leases have ended',
    patch: {
      file: `${SOURCES}/directory.ts`,
      find: 'if (earlier.length > 0) return false;',
      replace: '',
    },
    story: released('unreachableSharer'),
  },
  {
    name: 'an owner releases its keys before it has seen the new view',
    patch: {
      file: `${SOURCES}/directory.ts`,
      find: 'if (ownership.firstSeen(epoch) === undefined) return false;',
      replace: '',
    },
    story: released('laggingOwner'),
  },
  {
    name: 'an owner releases its keys during its own wait',
    patch: {
      file: `${SOURCES}/directory.ts`,
      find: 'return !this.mayHaveLeasesBefore({ epoch: previous, atMs }, nowMs);',
      replace: 'return true;',
    },
    story: released('ownerOfAnEarlierView'),
  },
  {
    name: 'a restarted owner forgets that it may have granted leases',
    patch: {
      file: `${SOURCES}/takeover.ts`,
      find: 'view.epoch > this.#firstEpoch',
      replace: 'true',
    },
    story: released('restartedOwner'),
  },
  {
    name: 'a late renewal revives a revoked lease',
    patch: { file: `${SOURCES}/leases.ts`, find: 'if (!this.#hasEnded) ', replace: '' },
    story: released('lateRenewal'),
  },
  {
    name: 'a late response grants a revoked lease again',
    patch: {
      file: `${SOURCES}/cluster-cache.ts`,
      find: 'this.#fetcher.detach(() => true);',
      replace: '',
    },
    story: released('lateValue'),
  },
  {
    name: 'a revocation misses a lease that a newer one has replaced',
    patch: { file: `${SOURCES}/leases.ts`, find: 'known?.end();', replace: '' },
    story: released('replacedLease'),
  },
  {
    name: 'a missed message is not noticed',
    patch: {
      file: `${SOURCES}/invalidation-bus.ts`,
      find: 'if (this.isGap(',
      replace: 'if (false && this.isGap(',
    },
    story: broadcast,
  },
  { name: 'a lease survives a host suspend', clock: sleepy, shownBy: 'sleeps' },
  {
    name: 'a TTL stands still during a host suspend',
    patch: { file: CACHE, find: 'new SuspendAwareClock(clock)', replace: 'clock' },
    story: staleness,
  },
  {
    name: 'a value that gets a tag late escapes its deletion',
    patch: { file: CACHE, find: 'this.#missedTagDeletion(slot, options.tags)', replace: 'false' },
    story: staleness,
  },
  {
    name: 'a loaded value counts as newer than the tag deletions during its load',
    patch: { file: CACHE, find: 'isStored && this.#loads.sawTagDeletion(load)', replace: 'false' },
    story: staleness,
  },
];

function simulation({ patch = [], clock, shownBy }: PlantedBug): Attempt {
  const url = new URL('./cluster/scenario.ts', import.meta.url);
  return withPatch<typeof import('./cluster/scenario.ts')>(
    url,
    patch,
    async ({ runCluster }, seed, isPlanted) => {
      let events = 0;
      const onEnd = (count: number): void => {
        events = count;
      };
      try {
        await runCluster(seed, undefined, {
          wrapClock: isPlanted ? clock : undefined,
          always: shownBy,
          onEnd,
        });
        return undefined;
      } catch (error) {
        if (!(error instanceof SimulationError) || error.code !== 'SIM_VIOLATED') throw error;
        return { events, message: error.message };
      }
    },
  );
}

/** Runs seeds until one detects the bug. That seed must pass without the bug. */
export function huntBug(bug: PlantedBug, options: SoakOptions): Promise<CaughtBug> {
  return findPlantedBug(bug.name, options, bug.story?.(bug.patch ?? []) ?? simulation(bug));
}

export async function run(options: SoakOptions): Promise<{ bugs: CaughtBug[] }> {
  const bugs: CaughtBug[] = [];
  for (const bug of plantedBugs) bugs.push(await huntBug(bug, options));
  for (const bug of WRITE_BEHIND_BUGS) bugs.push(await huntWriteBehindBug(bug, options));
  return { bugs };
}
