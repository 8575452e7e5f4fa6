import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type BroadcastRun, runBroadcast } from './broadcast-scenario.ts';
import { runCluster } from './scenario.ts';

simulation(
  'no value older than a confirmed deletion is served, under network, node and clock faults',
  { seeds: 100 },
  (seed, schedule) => runCluster(seed, schedule),
);

simulation(
  'no value older than a confirmed deletion is served while nodes lose their views',
  { seeds: 30 },
  (seed, schedule) => runCluster(seed, schedule, { always: 'lapses' }),
);

simulation(
  'caches on an invalidation bus serve no deleted value after heartbeats resume',
  {
    seeds: 100,
    evidence: (runs: readonly BroadcastRun[]) => {
      expect(runs.filter(({ gaps }) => gaps > 3).length).toBeGreaterThan(runs.length / 5);
    },
  },
  (seed) => runBroadcast(seed),
);
