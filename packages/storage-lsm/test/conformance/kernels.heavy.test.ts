/** The rules of every store, with Snappy, and with all flushes and compactions in each kernel. */
import { describe } from 'vitest';
// @boundaries-ignore one suite for all engines of the repository
import { describeRules } from '../../../sim/test/engine-suites/rules.ts';
import { type LsmStoreOptions, snappyCodec } from '../../src/index.ts';
import { KERNELS, openWithKernel } from '../simulation/lsm-engine.ts';
import { TINY } from '../tiny.ts';
import { corrupt } from './corrupt.ts';

describe.each(Object.entries(KERNELS))('in %s', (_, kernel) => {
  const open = (options: LsmStoreOptions) =>
    openWithKernel({ compression: snappyCodec(), ...options }, kernel);
  describeRules({ open, tiny: TINY, corrupt });
});
