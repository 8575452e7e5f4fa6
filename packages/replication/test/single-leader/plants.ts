/** The planted bugs of the single-leader store and its log. */
import { Feed } from '../../src/log/feed.ts';
import { Receiver } from '../../src/log/receiver.ts';
import { StoredLog } from '../../src/log/stored-log.ts';
import { Election } from '../../src/single-leader/election.ts';
import { Follower } from '../../src/single-leader/follower.ts';
import { Leadership } from '../../src/single-leader/leadership.ts';
import { Quorums } from '../../src/single-leader/quorums.ts';
import { type Mutants, replacing } from '../mutants.ts';
import { runSingleLeader } from './scenario.ts';
import { SCHEDULES } from './scripted-faults.ts';

const PLANTS: Mutants['plants'] = {
  'a write quorum is one replica too small': replacing(
    Quorums,
    'write',
    (sound) =>
      function (this: Quorums, voters) {
        return Math.max(1, sound.call(this, voters) - 1);
      },
  ),
  'a candidate needs no quorum': replacing(Quorums, 'election', () => () => 1),
  'a candidate adopts the shortest log': replacing(
    Quorums,
    'mostRecent',
    () => (reports) =>
      [...reports]
        .filter(([, { ready }]) => ready)
        .sort(([, a], [, b]) => a.position - b.position)[0],
  ),
  'a voter that lost its disk counts in elections': replacing(
    Quorums,
    'counts',
    () => (report) => report !== undefined,
  ),
  'a linearizable read does not confirm the epoch': replacing(
    Feed,
    'confirm',
    () => async () => {},
  ),
  // Two independent checks enforce the fence.
  'a follower obeys a deposed leader': () => {
    const removals = [
      replacing(Receiver, 'isFenced', () => () => false)(),
      replacing(Follower, 'accepts', () => () => true)(),
    ];
    return () => {
      for (const remove of removals) remove();
    };
  },
  'a former leader keeps its divergent tail': replacing(
    StoredLog,
    'truncate',
    () => async () => {},
  ),
  'lost writes are not listed': replacing(StoredLog, 'lostWrites', () => () => []),
  'reads see uncommitted writes': replacing(
    StoredLog,
    'range',
    () =>
      function (this: StoredLog, page, fence) {
        return this.rangeAt(this.last.position, page, fence);
      },
  ),
  'a follower acknowledges before its sync': replacing(
    Feed,
    'receive',
    (sound) =>
      function (this: Feed, message) {
        sound.call(this, message);
        if (message[0] === 'ack' && this.state === 'streaming') this.durable = message[3];
      },
  ),
  'an epoch or a change of voters commits on a write quorum': replacing(
    Leadership,
    'quorum',
    (sound) =>
      function (this: Leadership) {
        const { barrier } = this;
        this.barrier = 0;
        const size = sound.call(this);
        this.barrier = barrier;
        return size;
      },
  ),
  'a candidate does not copy the most recent log': replacing(
    Election,
    'adopt',
    () => async () => {},
  ),
  'a bookmark is not awaited': replacing(StoredLog, 'awaitBookmark', () => async () => {}),
};

export const SINGLE_LEADER: Mutants = {
  plants: PLANTS,
  scripted: Object.values(SCHEDULES).map(
    (schedule) => async () => (await schedule()).world.counts(),
  ),
  simulate: runSingleLeader,
};
