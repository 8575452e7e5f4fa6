import type { ScenarioId } from '../catalog.ts';
import type { Scenario } from '../stage.ts';

/** Each is loaded when it first runs, so a visitor downloads only the packages that it uses. */
export const SCENARIOS: Readonly<Record<ScenarioId, () => Promise<Scenario>>> = {
  raft: async () => (await import('./raft.ts')).raft,
  paxos: async () => (await import('./paxos.ts')).paxos,
  'single-leader': async () => (await import('./single-leader.ts')).singleLeader,
  leaderless: async () => (await import('./leaderless.ts')).leaderless,
  gossip: async () => (await import('./gossip.ts')).gossip,
  'shard-move': async () => (await import('./shard-move.ts')).shardMove,
  'two-phase-commit': async () => (await import('./two-phase-commit.ts')).twoPhaseCommit,
  'parallel-commit': async () => (await import('./parallel-commit.ts')).parallelCommit,
  saga: async () => (await import('./saga.ts')).checkoutSaga,
  crdt: async () => (await import('./crdt.ts')).crdt,
  'vector-clocks': async () => (await import('./vector-clocks.ts')).vectorClocks,
  'planted-bug': async () => (await import('./raft.ts')).plantedBug,
};
