// @boundaries-ignore one suite for all engines of the repository
import { describeRules } from '../../../sim/test/engine-suites/rules.ts';
import { openHashStore } from '../../src/index.ts';
import { TINY } from '../tiny.ts';

describeRules({
  open: openHashStore,
  tiny: TINY,
  corrupt(disk, directory) {
    const fileSystem = disk.fileSystem();
    for (const name of fileSystem.list(directory)) {
      if (!name.startsWith('hash-data-')) continue;
      const path = `${directory}/${name}`;
      const file = fileSystem.open(path, { mode: 'read' });
      for (let position = 64; position < Math.min(file.size(), 100_000); position += 1500) {
        disk.flipBit({ path, position });
      }
      file.close();
    }
  },
});
