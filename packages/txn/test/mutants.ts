/**
 * Mutants: a class with one method replaced by a plausible bug, which a scripted schedule or the
 * simulation must detect through the public API.
 */
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';

/** Plants a bug, and returns the function that removes it. */
export type Plant = () => () => void;

export function replacing<T, Name extends keyof T>(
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

/** The planted bugs, and the runs that must catch them by throwing. */
export interface Mutants {
  readonly plants: Readonly<Record<string, Plant>>;
  /** By name of the bug: a schedule that counts towards the first seed. */
  readonly scripted: Readonly<Record<string, () => Promise<{ events: number }>>>;
  simulate(seed: number): Promise<{ events: number }>;
}

export function findBug(mutants: Mutants, name: string, options: SoakOptions): Promise<CaughtBug> {
  return findPlantedBug(name, options, async (seed) => {
    const schedule = mutants.scripted[name];
    const scripted = schedule && seed === options.firstSeed ? [schedule] : [];
    for (const attempt of [...scripted, () => mutants.simulate(seed)]) {
      const remove = mutants.plants[name]!();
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
