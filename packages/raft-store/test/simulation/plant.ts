/** Plants a bug by replacing one method for the duration of a run. */

type Run = (seed: number) => Promise<{ events: number }>;

/** A simulation with a planted bug, and the same one without it. */
export interface Plant {
  readonly spoiled: Run;
  readonly sound: Run;
}

export function replacing<T, Name extends keyof T>(
  prototype: T,
  name: Name,
  mutate: (sound: T[Name]) => T[Name] & ThisType<T>,
  run: Run,
): Plant {
  const spoiled: Run = async (seed) => {
    const sound = prototype[name];
    prototype[name] = mutate(sound);
    try {
      return await run(seed);
    } finally {
      prototype[name] = sound;
    }
  };
  return { spoiled, sound: run };
}
