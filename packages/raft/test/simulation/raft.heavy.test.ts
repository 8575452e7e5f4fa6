import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { deferralOf, type RaftRun, runRaft } from './scenario.ts';

simulation(
  'a cluster is safe and linearizable under every fault, and live once the faults end',
  { seeds: 250, evidence: expectCoverage },
  (seed) => runRaft(seed, deferralOf(seed)),
);

/** Asserts that the runs reached the situations under test. */
function expectCoverage(runs: readonly RaftRun[]): void {
  const sum = (count: (run: RaftRun) => number): number =>
    runs.reduce((total, run) => total + count(run), 0);
  expect(sum(({ leaders }) => leaders)).toBeGreaterThan(runs.length * 3);
  expect(sum(({ crashes }) => crashes)).toBeGreaterThan(runs.length * 4);
  expect(sum(({ snapshots }) => snapshots)).toBeGreaterThan(runs.length / 10);
  expect(sum(({ operations }) => operations)).toBeGreaterThan(runs.length * 20);
  expect(sum(({ olderCopies }) => olderCopies)).toBeGreaterThan(runs.length / 100);
  expect(sum(({ undecided }) => undecided)).toBeLessThan(runs.length / 20);
}

it('the same seed gives the same run', async () => {
  for (const seed of [3, 8, 21]) {
    const [first, second] = [await runRaft(seed), await runRaft(seed)];
    expect(second).toEqual(first);
  }
});

it('a follower whose probe was lost catches up under steady reads', async () => {
  await runRaft(1333463660);
});

it('a member that missed a change of disks learns of it from the new leader', async () => {
  await runRaft(1507857519);
});

it('a node that bootstrapped alone and has an empty log forms no second cluster', async () => {
  await runRaft(5026);
});

it('a disk copied during a snapshot restore opens, and is detected as an older copy', async () => {
  expect(await runRaft(4001125)).toMatchObject({ olderCopies: 1, noticed: 1 });
});
