import { simulation } from '@ds/sim/vitest';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { DivergenceGuard } from '../../src/member/divergence-guard.ts';
import { MemberMachine } from '../../src/state-machine/member-machine.ts';
import { ACCIDENTS, runDeploy } from './deploy-scenario.ts';
import { type ExecuteRun, runExecute } from './execute-scenario.ts';
import { runRollingDeploy } from './rolling-deploy-scenario.ts';

simulation(
  'members whose execute differs keep one serial order, and end equal',
  {
    seeds: 18,
    minSeeds: 6,
    evidence(runs: readonly ExecuteRun[]) {
      for (const name of Object.keys(runs[0]!) as (keyof ExecuteRun)[]) {
        expect(
          runs.some((run) => run[name] > 0),
          name,
        ).toBe(true);
      }
    },
  },
  runExecute,
);

for (const accident of ACCIDENTS) {
  simulation(`an apply is reported, and answers stay right: ${accident}`, { seeds: 15 }, (seed) =>
    runDeploy(seed, accident),
  );
}

simulation(
  'a rolling deploy keeps the outcomes of the old leader',
  { seeds: 40 },
  runRollingDeploy,
);

describe('a planted bug is caught', () => {
  async function expectFailure(run: (seed: number) => Promise<unknown>, failure: RegExp) {
    onTestFinished(() => void vi.restoreAllMocks());
    const search = async () => {
      for (let seed = 1; seed <= 30; seed += 1) await run(seed);
    };
    await expect(search()).rejects.toThrow(failure);
  }

  it('a retried command is executed again', async () => {
    vi.spyOn(Object(MemberMachine.prototype), 'isRemembered').mockReturnValue(false);
    await expectFailure(runExecute, /took effect twice|refused command had an effect/);
  });

  it("a member under repair ignores the leader's checksum", async () => {
    vi.spyOn(DivergenceGuard.prototype, 'noteAcknowledged').mockReturnValue();
    await expectFailure(runRollingDeploy, /acknowledged price/);
  });

  it('an added member answers before its checksum is confirmed', async () => {
    vi.spyOn(DivergenceGuard.prototype, 'isConfirmed').mockReturnValue(true);
    await expectFailure((seed) => runDeploy(seed, 'changed initial'), /answers wrongly/);
  });
});
