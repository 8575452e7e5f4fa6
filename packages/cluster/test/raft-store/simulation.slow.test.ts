import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type RaftStoreRun, runRaftStore } from './scenario.ts';

simulation(
  'a Raft store is serializable, indexed and fed without gaps while it is altered and members fail',
  { seeds: 20, maxFailures: 3, evidence: checkCoverage },
  (seed) => runRaftStore(seed),
);

function checkCoverage(runs: readonly RaftStoreRun[]): void {
  for (const field of ['transfers', 'uncertain', 'alterations', 'changes', 'crashes'] as const) {
    expect(
      runs.reduce((sum, run) => sum + run[field], 0),
      field,
    ).toBeGreaterThan(0);
  }
}
