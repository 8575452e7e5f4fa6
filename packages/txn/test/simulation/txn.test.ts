import { simulation } from '@ds/sim/vitest';
import { runModelShards } from './model-shards.ts';
import { ENGINES, runOneStore } from './one-store.ts';

for (const [name, engine] of Object.entries(ENGINES)) {
  simulation(
    `every level keeps its guarantees on ${name} under power loss`,
    { seeds: name === 'lsm' ? 9 : 3, shrinkRuns: 0 },
    (seed) => runOneStore(seed, engine),
  );
}

simulation(
  'transactions across shards are atomic, durable and serializable under any faults',
  { seeds: 4, shrinkRuns: 0 },
  (seed) => runModelShards(seed),
);
