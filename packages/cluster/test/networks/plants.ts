/** Mutants of the relays and the comparison of clocks, which `runAvailability` must detect. */
import { AgreedClock } from '../../src/member/network/agreed-clock.ts';
import { Paths } from '../../src/member/network/paths.ts';
import { runAvailability } from './scenario.ts';

type Run = (seed: number) => Promise<{ events: number }>;

function replacing<T, Name extends keyof T>(
  prototype: T,
  name: Name,
  mutate: (sound: T[Name]) => T[Name] & ThisType<T>,
): { spoiled: Run; sound: Run } {
  const spoiled: Run = async (seed) => {
    const sound = prototype[name];
    prototype[name] = mutate(sound);
    try {
      return await runAvailability(seed);
    } finally {
      prototype[name] = sound;
    }
  };
  return { spoiled, sound: runAvailability };
}

export const NETWORK_PLANTS: Readonly<Record<string, { spoiled: Run; sound: Run }>> = {
  'a member never looks for a relay': replacing(Paths.prototype, 'isOverdue', () => () => false),
  'a path through two relays is ignored': replacing(
    Paths.prototype,
    'answered',
    (sound) =>
      function (this: Paths, path, sentMs) {
        if (path.length < 2) sound.call(this, path, sentMs);
      },
  ),
  'a member compares its clock with no other': replacing(
    AgreedClock.prototype,
    'observe',
    () => () => {},
  ),
  'a member reports its wrong clock, but stamps with it': replacing(
    AgreedClock.prototype,
    'now',
    () =>
      function (this: AgreedClock) {
        return this.local.now();
      },
  ),
};
