import { nodeFileSystem } from '@ds/storage/node';
// @boundaries-ignore one suite for all engines of the repository
import { describeDefaults } from '../../../sim/test/engine-suites/defaults.ts';
import { openBtree, openBtreeStore } from '../../src/index.ts';
import { TINY } from '../tiny.ts';

describeDefaults({
  open: (directory, options) => openBtree(directory, options),
  writes: [(db, n) => db.transact((tx) => tx.put(['n'], n))],
  openTiny: (directory) => openBtreeStore({ ...TINY, directory, fileSystem: nodeFileSystem() }),
});
