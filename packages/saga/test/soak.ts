/**
 * The long simulations: `npm run soak -- saga`. Each seed is a program with three random sagas, one
 * with a saga without end, and one with a choreography, which crash in turn at each of their
 * moments; and two programs that share a journal.
 */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { runEnsemble } from './simulation/choreography.ts';
import { runCrashes } from './simulation/crashes.ts';
import { runHandOver, runTogether } from './simulation/failover.ts';
import { runRounds } from './simulation/rounds.ts';

export function run(options: SoakOptions): Promise<SoakResult> {
  return soak(options, sweep);
}

/**
 * The programs that crash, and at which of their moments: at all of them, or at every fourth, which
 * are others with each seed.
 */
const DOOMED = [
  { run: runCrashes, every: 1 },
  { run: runRounds, every: 4 },
  { run: runEnsemble, every: 4 },
];

/** Throws what the judge says. */
export async function sweep(seed: number): Promise<object> {
  const sum = { 'crash points': 0, crashes: 0, completed: 0, compensated: 0 };
  for (const { run, every } of DOOMED) {
    // The first life is a calm one, and tells how many moments there are.
    let moments = 0;
    for (let crashAt = 1 + (seed % every) - every; crashAt <= moments; crashAt += every) {
      const isCalm = crashAt < 1;
      const outcome = await run({ seed, crashAt: isCalm ? undefined : crashAt });
      if (outcome.faults.length > 0) {
        const when = isCalm ? 'no crash' : `crash at moment ${crashAt}`;
        throw new Error(`${run.name}, ${when}: ${outcome.faults.join('; ')}`);
      }
      if (isCalm) moments = outcome.moments;
      else sum['crash points'] += 1;
      sum.crashes += outcome.crashes;
      sum.completed += outcome.completed;
      sum.compensated += outcome.compensated;
    }
  }
  for (const run of [runHandOver, runTogether]) {
    const { faults } = await run(seed);
    if (faults.length > 0) throw new Error(`${run.name}: ${faults.join('; ')}`);
  }
  return sum;
}
