/**
 * Mutants: the store with one method replaced by a plausible bug, which a scripted schedule or the
 * simulation must detect through the public API. `npm run planted -- replication` prints the table.
 */
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';
import { HybridTime } from '../src/conflicts/hybrid-time.ts';
import { Resolution } from '../src/conflicts/resolution.ts';
import { HintedHandoff } from '../src/leaderless/hinted-handoff.ts';
import { MerkleTree } from '../src/leaderless/merkle-tree.ts';
import { Replica } from '../src/leaderless/replica.ts';
import { ReplayWindow, Safety } from '../src/leaderless/safety.ts';
import { TombstoneCollector } from '../src/leaderless/tombstones.ts';
import { runLeaderless } from './simulation/scenario.ts';
import { SCHEDULES } from './simulation/scripted-faults.ts';

/** Plants a bug, and returns the function that removes it. */
type Plant = () => () => void;

function replacing<T, Name extends keyof T>(
  { prototype }: { prototype: T },
  name: Name,
  mutate: (sound: T[Name]) => T[Name] & ThisType<T>,
): Plant {
  return () => {
    const sound = prototype[name];
    prototype[name] = mutate(sound);
    return () => {
      prototype[name] = sound;
    };
  };
}

export const PLANTS: Readonly<Record<string, Plant>> = {
  'a quorum is one replica too small': replacing(
    Safety,
    'hasQuorum',
    (sound) =>
      function (this: Safety, homes, needed, has) {
        return sound.call(this, homes, Math.max(1, needed - 1), has);
      },
  ),
  'a replica acknowledges before its sync': replacing(Replica, 'flushed', () => async () => {}),
  'a restored disk goes unnoticed': replacing(Safety, 'hasLostData', () => () => false),
  'a disk from before a tombstone collection is trusted': replacing(
    Safety,
    'hasMissedCollection',
    () => () => false,
  ),
  'a rebuild ends before the data is copied': replacing(Safety, 'isRebuilt', () => () => true),
  'a view settles before the data has moved': replacing(Safety, 'isTransferred', () => () => true),
  'tombstones are never dropped': replacing(TombstoneCollector, 'drop', () => async () => null),
  'a duplicated request is executed again': replacing(ReplayWindow, 'admit', () => () => true),
  'hints are never delivered': replacing(HintedHandoff, 'deliver', () => async () => {}),
  'anti-entropy sees no differences': replacing(MerkleTree, 'differing', () => () => []),
  'a join keeps superseded values': replacing(Resolution, 'knows', () => () => false),
  'a write discards concurrent values': replacing(
    Resolution,
    'write',
    (sound) =>
      function (this: Resolution, state, dot, value) {
        return sound.call(this, { ...state, siblings: [] }, dot, value);
      },
  ),
  'a delete has no dot': replacing(
    Resolution,
    'write',
    (sound) =>
      function (this: Resolution, state, dot, value) {
        return value === undefined && this.kind !== 'last-wins'
          ? state
          : sound.call(this, state, dot, value);
      },
  ),
  'timestamps follow the wall clock alone': replacing(
    HybridTime,
    'next',
    (sound) =>
      function (this: HybridTime) {
        this.latest = 0;
        return sound.call(this, 0);
      },
  ),
  'no clock is compared with the others': replacing(HybridTime, 'sample', () => () => {}),
};

export async function run(options: SoakOptions): Promise<{ bugs: CaughtBug[] }> {
  const bugs: CaughtBug[] = [];
  for (const [name, plant] of Object.entries(PLANTS))
    bugs.push(await findBug(name, plant, options));
  return { bugs };
}

/** The scripted schedules count towards the first seed. */
export function findBug(name: string, plant: Plant, options: SoakOptions): Promise<CaughtBug> {
  return findPlantedBug(name, options, async (seed) => {
    const scripted = Object.values(SCHEDULES).map(
      (schedule) => async () => (await schedule()).world.counts(),
    );
    for (const attempt of [
      ...(seed === options.firstSeed ? scripted : []),
      () => runLeaderless(seed),
    ]) {
      const remove = plant();
      const failure = await attempt()
        .then(
          () => undefined,
          (error: Error) => error,
        )
        .finally(remove);
      // The same run must pass without the bug, or its failure proves nothing.
      if (failure) return { events: (await attempt()).events, message: failure.message };
    }
    return undefined;
  });
}
