import { nodeFileSystem } from '@ds/storage/node';
// @boundaries-ignore one suite for all engines of the repository
import { describeDefaults } from '../../../sim/test/engine-suites/defaults.ts';
import { openLsm, openLsmStore } from '../../src/index.ts';
import { TINY } from '../tiny.ts';

describeDefaults({
  open: (directory, options) => openLsm(directory, options),
  openTiny: (directory) => openLsmStore({ ...TINY, directory, fileSystem: nodeFileSystem() }),
});
