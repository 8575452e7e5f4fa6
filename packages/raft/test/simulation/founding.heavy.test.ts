import { importPatched } from '@ds/internal/planted';
import { expect, it } from 'vitest';
import { ROWS, runStory } from './founding-stories.ts';

it.each(ROWS)('%s (%s)', runStory);

interface PlantedBug {
  readonly name: string;
  readonly file: string;
  readonly find: string;
  readonly replace: string;
  readonly story: string;
  readonly symptom: string;
}

const PLANTED: readonly PlantedBug[] = [
  {
    name: 'an empty node founds a group by default',
    file: 'driver/options.ts',
    find: 'bootstrap: false,',
    replace: 'bootstrap: true,',
    story: 'without bootstrap, members that have lost all their disks found nothing',
    symptom: 'there is a second group',
  },
  {
    name: 'a directory that has waited is not empty',
    file: 'driver/storage/recovery.ts',
    find: '!(isAlone && hasOnlyWaited)',
    replace: 'true',
    story: 'a sole founder founds its group in a directory that has only waited',
    symptom: 'the founder does not lead',
  },
  {
    name: 'a founder ignores the nodes with data',
    file: 'driver/discovery/bootstrap.ts',
    find: ' && this.peersWithData.length === 0',
    replace: '',
    story: 'founders that have reached a node with data found no second group',
    symptom: 'there is a second group',
  },
  {
    name: 'a backup does not name its group',
    file: 'backup/backup-format.ts',
    find: 'const fields = { state, clusterId, index, term, group };',
    replace: 'const fields = { state, clusterId, index, term };',
    story: 'a copy takes no members beside a restored group that has had a leader',
    symptom: 'the emptied host has joined a copy',
  },
  {
    name: 'the group that was backed up is a rival',
    file: 'node/rival-copies.ts',
    find: 'group !== this.#originalGroup',
    replace: 'true',
    story: 'a running member of the group that was backed up blocks no restore',
    symptom: 'the restored group has no majority',
  },
  {
    name: 'a voter in another group counts as a lost disk',
    file: 'driver/monitoring/health-monitor.ts',
    find: 'foreign.length === 0',
    replace: 'true',
    story: 'an old member beside a restored group does not ask for forceNewCluster',
    symptom: 'an alert leads to forceNewCluster',
  },
];

it.each(PLANTED)('planted: $name', async ({ file, find, replace, story, symptom }) => {
  const patched = await importPatched<{ runStory: typeof runStory }>(
    new URL('./founding-stories.ts', import.meta.url),
    { file: `packages/raft/src/${file}`, find, replace },
  );
  await expect(patched.runStory(story, 'member')).rejects.toThrow(symptom);
});
