/** A node that assembles its journal from the parts, as the manual of 0.15.0 says. */
import { applyJournal, openReplicatedJournal } from '@ds/journal/machine';
import { openRaftMember } from '@ds/raft';
import { openLsmStore } from '@ds/storage-lsm';
import { runNode } from './node.ts';

await runNode(async (group) => {
  const state = { openStore: openLsmStore, apply: applyJournal, applyVersion: '1' };
  const { machine, propose, readIndex } = await openRaftMember({
    ...group,
    ...state,
    encoding: 'raw',
  });
  await group.ring.ready();
  return openReplicatedJournal({ machine, propose, readIndex });
});
