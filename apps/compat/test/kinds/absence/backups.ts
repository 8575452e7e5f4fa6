/** The rows of a backup of Raft groups, and of its restore. */
import { backupRaftGroup, backupRaftMember, openRaftMember, restoreRaftBackup } from '@ds/raft';
import { MemoryFileSystem } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { closedLater } from '../names/entrances.ts';
import { MISSING, on, type Rows, refused } from './row.ts';

const members = ['a'];
const transport = () => closedLater(new MemoryNetwork().join('a'));
const nothing = on(() => undefined);

async function backupOfTwoGroups() {
  const node = { members, transport: transport(), fileSystem: new MemoryFileSystem() };
  const open = async (name: string) => {
    const group = { name, directory: name, bootstrap: true, initial: {}, execute() {} };
    return closedLater(await openRaftMember({ ...node, ...group }));
  };
  const backup = await Array.fromAsync(backupRaftMember([await open('shop'), await open('sagas')]));
  return { read: () => backup, fileSystem: new MemoryFileSystem(), self: 'a', members };
}

const restoring = (directory: Readonly<Record<string, string>>) =>
  on(backupOfTwoGroups, ({ fileSystem }) => fileSystem.list('.'))((options) =>
    restoreRaftBackup({ ...options, directory }),
  );

export const BACKUPS: Rows = {
  'backupRaftMember: an empty list of members': refused(
    /non-empty array/,
    nothing(() => backupRaftMember([])),
  ),
  'backupRaftGroup: an empty list of names': refused(
    /non-empty array/,
    nothing(() => backupRaftGroup({ members, transport: transport(), name: [] })),
  ),
  'restoreRaftBackup: no directories': refused(/directory must be/, restoring({})),
  'restoreRaftBackup: an undefined directory of a group': refused(
    /directory must be/,
    restoring({ shop: 'shop', sagas: MISSING }),
  ),
  'restoreRaftBackup: a group that is not mentioned': refused(
    /holds the groups shop, sagas/,
    restoring({ shop: 'shop' }),
  ),
};
