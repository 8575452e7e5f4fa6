// @boundaries-ignore one suite for all engines of the repository
import type { AtomicUpdates } from '../../../sim/test/engine-suites/atomic-updates.ts';
import { seedsFrom } from '../seeds.ts';
import { TINY } from '../tiny.ts';

export const lsmUpdates: AtomicUpdates<typeof import('../../src/index.ts')> = {
  module: new URL('../../src/index.ts', import.meta.url),
  opener:
    ({ openLsmStore }) =>
    (place) =>
      openLsmStore({ ...TINY, ...place }),
  settings: { stall: ['stall'], 'full disk': ['outdated read', 'overtaking deletion'] },
  seeds: seedsFrom(1, 60),
};
