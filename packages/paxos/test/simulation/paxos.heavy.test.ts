import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { type Counts, runMultiPaxos, runRegisters, runSlowLinks } from './scenarios.ts';

const options = { seeds: 100, minSeeds: 25, shrinkRuns: 0, evidence };

simulation('duelling proposers choose one value for each register', options, (seed) =>
  runRegisters(seed),
);

simulation('Multi-Paxos is linearizable, and recovers from every fault', options, (seed) =>
  runMultiPaxos(seed),
);

const large = {
  seeds: 6,
  minSeeds: 4,
  shrinkRuns: 0,
  evidence: (runs: readonly Counts[]) => expect(runs.some((run) => run.transfers! > 0)).toBe(true),
};

simulation('Multi-Paxos is linearizable with large proposals', large, (seed) =>
  runMultiPaxos(seed, 70_000),
);

simulation(
  'large proposals on slow links neither cause nor block a failover',
  { ...large, seeds: 2, minSeeds: 2 },
  (seed) => runSlowLinks(seed),
);

it.each([103_030, 2290])('a proposer may lose its disk in phase 2 (seed %i)', async (seed) => {
  expect((await runRegisters(seed)).lostDisks).toBeGreaterThan(0);
});

function evidence(runs: readonly Counts[]): void {
  for (const name of ['calls', 'rejections', 'inheritedValues', 'crashes', 'lostDisks']) {
    const total = runs.reduce((sum, run) => sum + run[name]!, 0);
    expect(total, name).toBeGreaterThan(runs.length / 10);
  }
}
