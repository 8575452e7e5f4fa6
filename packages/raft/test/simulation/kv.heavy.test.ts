import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { runKv } from './kv-scenario.ts';

simulation(
  'Raft through connectKv keeps its guarantees under crashes, partitions and duplicates',
  {
    seeds: 30,
    evidence(runs: readonly string[][]) {
      const count = (outcome: string) => runs.flat().filter((each) => each === outcome).length;
      expect(count('ok')).toBeGreaterThan(runs.length * 20);
      for (const outcome of ['KV_CONFLICT', 'KV_UNCERTAIN']) {
        expect(count(outcome), outcome).toBeGreaterThan(0);
      }
    },
  },
  runKv,
);
