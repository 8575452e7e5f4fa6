/** Plausible bugs of the backup. Each is planted for the duration of one run. */
import { StoreView } from '../../src/stores/backup-source/committed-records.ts';
import { runBackup } from '../simulation/backup-scenario.ts';

function replacing<T, Name extends keyof T>(
  prototype: T,
  name: Name,
  mutate: (sound: T[Name]) => T[Name] & ThisType<T>,
) {
  const spoiled = async (seed: number): Promise<{ events: number }> => {
    const sound = prototype[name];
    prototype[name] = mutate(sound);
    try {
      return await runBackup(seed);
    } finally {
      prototype[name] = sound;
    }
  };
  return { spoiled, sound: runBackup };
}

type Run = (seed: number) => Promise<{ events: number }>;

export const BACKUP_PLANTS: Readonly<Record<string, { spoiled: Run; sound: Run }>> = {
  'a backup ignores the commit records': replacing(
    StoreView.prototype,
    'isCommitted',
    () => async () => false,
  ),
  'a backup takes every intent as committed': replacing(
    StoreView.prototype,
    'isCommitted',
    () => async () => true,
  ),
};
