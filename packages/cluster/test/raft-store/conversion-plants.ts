/** Mutants of the conversion of a store of 0.4.0, which `runConversion` must detect. */
import { Conversion } from '../../src/stores/legacy/conversion.ts';
import { runConversion } from './conversion-scenario.ts';

type Run = (seed: number) => Promise<{ events: number }>;

function replacing<T, Name extends keyof T>(prototype: T, name: Name, mutant: T[Name]) {
  const spoiled: Run = async (seed) => {
    const sound = prototype[name];
    prototype[name] = mutant;
    try {
      return await runConversion(seed);
    } finally {
      prototype[name] = sound;
    }
  };
  return { spoiled, sound: runConversion };
}

export const CONVERSION_PLANTS: Readonly<Record<string, { spoiled: Run; sound: Run }>> = {
  'a converted store reuses versions': replacing(Conversion.prototype, 'highestVersion', () => 0),
};
