/**
 * Soak test: `npm run soak -- saga`. Each seed runs three workloads (three random sagas, an endless
 * saga, a choreography) with a crash at each sampled crash point in turn, two workers that
 * share a journal, and the other simulations of the folder simulation/.
 * `--scenario` runs only one of `scenarios`, which are much cheaper than the rest.
 */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { runChoreography } from './simulation/choreography.ts';
import { runCrashes } from './simulation/crashes.ts';
import { runCrowds } from './simulation/crowds.ts';
import { runFailover, runTogether } from './simulation/failover.ts';
import { runFunctions } from './simulation/functions.ts';
import { runJobs } from './simulation/jobs.ts';
import { runLimits } from './simulation/limits.ts';
import { runNeighbours } from './simulation/neighbours.ts';
import { runOrders } from './simulation/orders.ts';
import { runRequests } from './simulation/requests.ts';
import { runRounds } from './simulation/rounds.ts';
import { runTenants } from './simulation/tenants.ts';
import { runThrottles } from './simulation/throttles.ts';

/** The soak prefers many different sagas to neighbouring crash points of the same one. */
const SOAK_STRIDE = 24;

export const scenarios: readonly string[] = [
  'requests',
  'neighbours',
  'crowds',
  'limits',
  'orders',
  'jobs',
  'throttles',
  'tenants',
];

export function run(options: SoakOptions, scenario?: string): Promise<SoakResult> {
  if (scenario === 'requests') return soak(options, (seed) => runRequests(seed));
  if (scenario === 'neighbours') return soak(options, (seed) => runNeighbours(seed));
  if (scenario === 'crowds') return soak(options, (seed) => runCrowds(seed));
  if (scenario === 'limits') return soak(options, runLimits);
  if (scenario === 'orders') return soak(options, runOrders);
  if (scenario === 'jobs') return soak(options, runJobs);
  if (scenario === 'throttles') return soak(options, runThrottles);
  if (scenario === 'tenants') return soak(options, (seed) => runTenants(seed));
  return soak(options, async (seed) => ({
    ...(await sweep(seed, SOAK_STRIDE)),
    ...(await runRequests(seed)),
    ...prefixed('functions', await runFunctions(seed)),
    ...prefixed('neighbours', await runNeighbours(seed)),
    ...prefixed('crowds', await runCrowds(seed)),
    ...prefixed('orders', await runOrders(seed)),
    ...prefixed('jobs', await runJobs(seed)),
    ...prefixed('throttles', await runThrottles(seed)),
    ...prefixed('tenants', await runTenants(seed)),
    ...prefixed('limits', await runLimits(seed)),
  }));
}

function prefixed(prefix: string, counts: object): object {
  return Object.fromEntries(
    Object.entries(counts).map(([name, count]) => [`${prefix}: ${name}`, count]),
  );
}

/** The workloads and their crash points: all of them, or every fourth with an offset per seed. */
const CRASH_WORKLOADS = [
  { run: runCrashes, every: 1 },
  { run: runRounds, every: 4 },
  { run: runChoreography, every: 4 },
];

/** Throws if the oracle finds a violation. Crash points are at least `stride` apart. */
export async function sweep(seed: number, stride = 1): Promise<object> {
  const sum = { 'crash points': 0, crashes: 0, completed: 0, compensated: 0 };
  for (const { run, every: densest } of CRASH_WORKLOADS) {
    const every = Math.max(densest, stride);
    // The first run has no crash, and counts the crash points.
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
  for (const run of [runFailover, runTogether]) {
    const { faults } = await run(seed);
    if (faults.length > 0) throw new Error(`${run.name}: ${faults.join('; ')}`);
  }
  return sum;
}
