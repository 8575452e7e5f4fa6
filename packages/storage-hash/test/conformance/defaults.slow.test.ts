import { nodeFileSystem } from '@ds/storage/node';
// @boundaries-ignore one suite for all engines of the repository
import { describeDefaults } from '../../../sim/test/engine-suites/defaults.ts';
import { openHash, openHashStore } from '../../src/index.ts';
import { TINY } from '../tiny.ts';

describeDefaults({
  open: (directory, options) => openHash(directory, options),
  openTiny: (directory) => openHashStore({ ...TINY, directory, fileSystem: nodeFileSystem() }),
});
