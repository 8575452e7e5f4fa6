// @boundaries-ignore one suite for all engines of the repository
import { describeAtomicUpdates } from '../../../sim/test/engine-suites/atomic-updates.ts';
import { seedsFrom } from '../seeds.ts';
import { TINY } from '../tiny.ts';

describeAtomicUpdates<typeof import('../../src/index.ts')>({
  module: new URL('../../src/index.ts', import.meta.url),
  opener:
    ({ openHashStore }) =>
    (place) =>
      openHashStore({ ...TINY, ...place }),
  settings: { stall: [], 'full disk': ['outdated read', 'overtaking deletion'] },
  seeds: seedsFrom(1, 60),
});
