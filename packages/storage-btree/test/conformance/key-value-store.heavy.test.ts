// @boundaries-ignore one suite for all engines of the repository
import { describeRules } from '../../../sim/test/engine-suites/rules.ts';
import { openBtreeStore } from '../../src/index.ts';
import { TINY } from '../tiny.ts';

describeRules({
  open: openBtreeStore,
  tiny: TINY,
  corrupt(disk, directory) {
    const path = `${directory}/tree.data`;
    const file = disk.fileSystem().open(path, { mode: 'read' });
    for (let position = 8192 + 64; position < file.size(); position += 300) {
      disk.flipBit({ path, position });
    }
    file.close();
  },
});
