import type { ScenarioId } from '../catalog.ts';
import type { Scenario } from '../stage.ts';
import { crdt } from './crdt.ts';
import { gossip } from './gossip.ts';
import { leaderless } from './leaderless.ts';
import { parallelCommit } from './parallel-commit.ts';
import { paxos } from './paxos.ts';
import { plantedBug, raft } from './raft.ts';
import { checkoutSaga } from './saga.ts';
import { shardMove } from './shard-move.ts';
import { singleLeader } from './single-leader.ts';
import { twoPhaseCommit } from './two-phase-commit.ts';
import { vectorClocks } from './vector-clocks.ts';

export const SCENARIOS: Readonly<Record<ScenarioId, Scenario>> = {
  raft,
  paxos,
  'single-leader': singleLeader,
  leaderless,
  gossip,
  'shard-move': shardMove,
  'two-phase-commit': twoPhaseCommit,
  'parallel-commit': parallelCommit,
  saga: checkoutSaga,
  crdt,
  'vector-clocks': vectorClocks,
  'planted-bug': plantedBug,
};
