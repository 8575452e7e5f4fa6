import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { runOperatorFaults } from './scenario.ts';
import { TOPOLOGIES } from './topologies.ts';

for (const [name, topology] of Object.entries(TOPOLOGIES)) {
  simulation(
    `${name}: under operator faults, each acknowledged write is readable or reported`,
    { seeds: 60, shrinkRuns: 0 },
    (seed) => runOperatorFaults(topology, seed),
  );
}

it('multi-leader: a disk that fills during a snapshot still serves reads and deletes', async () => {
  const run = await runOperatorFaults(TOPOLOGIES['multi-leader']!, 100_550);
  expect(run['full-disk']).toBe(1);
});

it('a chain with two full disks keeps a second member, and so accepts deletes', async () => {
  const run = await runOperatorFaults(TOPOLOGIES.chain!, 1_001_261);
  expect(run).toMatchObject({ 'full-disk': 1 });
});

it('sharded: a range that a restored shard served again after it had moved is reported', async () => {
  const run = await runOperatorFaults(TOPOLOGIES.sharded!, 2_001_541);
  expect(run['live-restore']).toBeGreaterThan(0);
  expect(run.reportedLosses).toBeGreaterThan(0);
});

it('raft: writes resume soon after a full member has restarted with space', async () => {
  const run = await runOperatorFaults(TOPOLOGIES.raft!, 10_001_511);
  expect(run['full-disk']).toBeGreaterThan(0);
});
