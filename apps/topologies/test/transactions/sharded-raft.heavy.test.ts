import { simulation } from '@ds/sim/vitest';
import { runShardedRaft } from './sharded-raft.ts';

simulation(
  'transactions over sharded Raft are atomic, durable and serializable under moves and crashes',
  { seeds: 6, shrinkRuns: 0 },
  (seed) => runShardedRaft(seed),
);
