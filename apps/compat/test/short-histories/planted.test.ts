/** The enumeration notices an entrance that does not pass the rules' inputs on to Raft. */
import { type Edit, importPatched } from '@ds/internal/planted';
import { expect, it } from 'vitest';
import type { Entrance } from './entrances/entrance.ts';
import { parseHistory } from './histories.ts';
import { runEveryEnding } from './run-history.ts';

const RESTORE = 'packages/cluster/src/operator/backup/restore-cluster.ts';

const BUGS: { name: string; history: string; edit: Edit }[] = [
  {
    name: 'the cluster founds itself by default',
    history: 'moved: cut c, start a, start b',
    edit: {
      file: 'packages/cluster/src/api/embedded/open-member.ts',
      find: 'options.bootstrap ?? false',
      replace: 'options.bootstrap ?? true',
    },
  },
  {
    name: "the cluster's restore ignores members",
    history: 'lost: cut a, restore a, restore b',
    edit: { file: RESTORE, find: '    members,\n', replace: '' },
  },
  {
    name: "the cluster's restore ignores the group that was backed up",
    history: 'lost: restore a, restore b, restore c',
    edit: { file: RESTORE, find: 'originalGroup: group,', replace: '' },
  },
];

it.each(BUGS)('is caught if $name', async ({ history, edit }) => {
  const isCaught = async (edits: readonly Edit[]): Promise<boolean> => {
    const module = new URL('entrances/cluster.ts', import.meta.url);
    const { entrance } = await importPatched<{ entrance: Entrance }>(module, edits);
    const options = { seed: 1, entranceOf: () => entrance };
    const outcomes = await runEveryEnding(parseHistory(history), options);
    return outcomes.some(({ violation }) =>
      /writes are lost|two groups serve/.test(violation ?? ''),
    );
  };
  expect([await isCaught([]), await isCaught([edit])]).toEqual([false, true]);
});
