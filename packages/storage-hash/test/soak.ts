/**
 * The soak test: `npm run soak -- storage-hash [--scenario sample|sweep]`.
 *
 * A seed of `sample` tests one fault point: a random fault at a random disk call of a workload.
 * Every fourth one cuts the power, and injects that fault into the recovery instead. A seed of
 * `sweep` tests a few hundred points, and 50 consecutive seeds cover all calls of one workload.
 */
import {
  type DiskCall,
  drawOne,
  type Random,
  type SoakOptions,
  type SoakResult,
  seededRandom,
  soak,
} from '@ds/sim';
import { FAULT_NAMES, type FaultAt, type FaultName, sweep } from '@ds/sim/engines';
// @boundaries-ignore the steps of a sweep, of which the package exports only the whole
import { appliesTo } from '../../sim/src/engines/fault-kinds.ts';
// @boundaries-ignore likewise
import { FaultTrial } from '../../sim/src/engines/fault-point.ts';
import { hashEngine } from './simulation/hash-engine.ts';

export const scenarios: readonly string[] = ['sample', 'sweep'];

/** Listing the calls of a workload costs as much as two fault points, so seeds share it. */
const SEEDS_PER_WORKLOAD = 10;
/** An engine need not survive corruption combined with a crash. */
const RECOVERY_FAULTS = FAULT_NAMES.filter((name) => name !== 'bit rot');

export function run(options: SoakOptions, scenario = 'sample'): Promise<SoakResult> {
  const engine = hashEngine();
  if (scenario === 'sweep') return soak(options, (seed) => sweep(engine, seed));
  let workload: { seed: number; trial: FaultTrial; calls: readonly DiskCall[] } | undefined;
  return soak(options, async (seed) => {
    const workloadSeed = Math.floor(seed / SEEDS_PER_WORKLOAD);
    if (workload?.seed !== workloadSeed) {
      const trial = new FaultTrial(engine, workloadSeed);
      workload = { seed: workloadSeed, trial, calls: await trial.calls() };
    }
    const random = seededRandom(seed, 'sample');
    const point = drawPoint(random, workload.calls, FAULT_NAMES);
    if (seed % 4 !== 0) {
      await workload.trial.inject(point);
      return { [point.fault]: 1 };
    }
    const recovery = await workload.trial.recoveryAfter({ ...point, fault: 'power cut' });
    await recovery.inject(drawPoint(random, await recovery.calls(), RECOVERY_FAULTS));
    return { 'fault during recovery': 1 };
  });
}

function drawPoint(
  random: Random,
  calls: readonly DiskCall[],
  faults: readonly FaultName[],
): FaultAt {
  const callIndex = drawOne(random, [...calls.keys()]);
  const applicable = faults.filter((name) => appliesTo(name, calls[callIndex]!.operation));
  return { callIndex, fault: drawOne(random, applicable) };
}
