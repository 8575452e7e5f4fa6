import { describe, expect, it } from 'vitest';
// @boundaries-ignore how test processes are set up is decided once, at the root
import { huntBug, PLANTS } from '../planted.ts';

const OPTIONS = {
  // Some bugs show in one run of fifty; from this seed on, each shows soon.
  firstSeed: 90,
  seeds: 60,
  signal: new AbortController().signal,
  progress: (): void => {},
};

/** Bugs that no seed in the common range exposes, or whose runs take seconds. */
const FIRST_SEEDS: Record<string, number> = {
  'close keeps its locks until the lease expires': 50,
  'a converted store reuses versions': 0,
  'a restored journal takes a lost position for a valid one': 1,
  'a backup ignores the commit records': 125,
  'a member is removed without handing over its replicas': 1,
  'a command waits for moves that are complete': 0,
  'a new leader relays the entries that its receipt covers': 92,
  'a backup does not wait for the outboxes': 91,
  'a move settles before its data is copied': 93,
  'a member never looks for a relay': 0,
  'a path through two relays is ignored': 26,
  'a member compares its clock with no other': 4,
  'a member reports its wrong clock, but stamps with it': 16,
  'a plain write replaces the intent of a transaction': 4,
};

/** Tried before the search, which remains for when a change has shifted the schedules. */
const CATCHING_SEEDS: Record<string, number> = {
  'a read does not wait for earlier writes': 104,
  'close keeps its locks until the lease expires': 54,
  'a late holder appends without its lock': 134,
  'recovery reports no loss although the survivor was behind': 91,
  'a backup ignores the commit records': 142,
  'a second delivery does not notice the completion of the first': 91,
  'a path through two relays is ignored': 41,
  'a member reports its wrong clock, but stamps with it': 19,
};

describe('the simulation notices when', () => {
  for (const [name, plant] of Object.entries(PLANTS)) {
    it(name, async () => {
      const catches = async (firstSeed: number, seeds: number): Promise<boolean> =>
        (await huntBug(name, plant, { ...OPTIONS, firstSeed, seeds })).caught;
      const known = CATCHING_SEEDS[name];
      const isCaught =
        (known !== undefined && (await catches(known, 1))) ||
        (await catches(FIRST_SEEDS[name] ?? OPTIONS.firstSeed, OPTIONS.seeds));
      expect(isCaught).toBe(true);
    });
  }
});
