/** The planted bugs of the leaderless store. */

import { ReplayWindow } from '@ds/internal/calls';
import { HybridTime } from '../../src/conflicts/hybrid-time.ts';
import { Resolution } from '../../src/conflicts/resolution.ts';
import { HintedHandoff } from '../../src/leaderless/hinted-handoff.ts';
import { MerkleTree } from '../../src/leaderless/merkle-tree.ts';
import { Replica } from '../../src/leaderless/replica.ts';
import { Safety } from '../../src/leaderless/safety.ts';
import { TombstoneCollector } from '../../src/leaderless/tombstones.ts';
import { type Mutants, replacing } from '../mutants.ts';
import { RECOVERY } from './recovery.ts';
import { runLeaderless } from './scenario.ts';
import { SCHEDULES } from './scripted-faults.ts';

const PLANTS: Mutants['plants'] = {
  'a quorum is one replica too small': replacing(
    Safety,
    'hasQuorum',
    (sound) =>
      function (this: Safety, homes, level, has) {
        const lists = homes.lists.map((list) => {
          const quorums = { ...list.quorums, [level]: Math.max(1, list.quorums[level] - 1) };
          return Object.assign([...list], { quorums });
        });
        return sound.call(this, { ...homes, lists }, level, has);
      },
  ),
  'a replica acknowledges before its sync': replacing(Replica, 'flushed', () => async () => {}),
  'a restored disk goes unnoticed': replacing(Safety, 'hasLostData', () => () => false),
  'a disk from before a tombstone collection is trusted': replacing(
    Safety,
    'hasMissedCollection',
    () => () => false,
  ),
  'a rebuild ends before the data is copied': replacing(Safety, 'isRebuilt', () => () => true),
  'a view settles before the data has moved': replacing(Safety, 'isTransferred', () => () => true),
  'a prepared view is skipped': replacing(
    Safety,
    'sources',
    () => (homes) => homes.lists.slice(0, 1),
  ),
  'any peer that knows a later collection supersedes a restored disk': replacing(
    Safety,
    'supersedes',
    () => () => true,
  ),
  'writes since a restore are taken for deleted ones': replacing(
    Safety,
    'mayBeCollected',
    () => () => true,
  ),
  'tombstones are never dropped': replacing(TombstoneCollector, 'drop', () => async () => null),
  'a duplicated request is executed again': replacing(ReplayWindow, 'admit', () => () => true),
  'hints are never delivered': replacing(HintedHandoff, 'deliver', () => async () => {}),
  'anti-entropy sees no differences': replacing(MerkleTree, 'differing', () => () => []),
  'a join keeps superseded values': replacing(Resolution, 'knows', () => () => false),
  'a write discards concurrent values': replacing(
    Resolution,
    'write',
    (sound) =>
      function (this: Resolution, state, dot, value) {
        return sound.call(this, { ...state, siblings: [] }, dot, value);
      },
  ),
  'a delete has no dot': replacing(
    Resolution,
    'write',
    (sound) =>
      function (this: Resolution, state, dot, value) {
        return value === undefined && this.kind !== 'last-wins'
          ? state
          : sound.call(this, state, dot, value);
      },
  ),
  'timestamps follow the wall clock alone': replacing(
    HybridTime,
    'next',
    (sound) =>
      function (this: HybridTime) {
        this.latest = 0;
        return sound.call(this, 0);
      },
  ),
  'no clock is compared with the others': replacing(HybridTime, 'sample', () => () => {}),
};

export const LEADERLESS: Mutants = {
  plants: PLANTS,
  scripted: Object.values({ ...SCHEDULES, ...RECOVERY }).map(
    (schedule) => async () => (await schedule()).world.counts(),
  ),
  simulate: runLeaderless,
};
