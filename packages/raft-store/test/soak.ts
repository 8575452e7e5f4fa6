/**
 * `npm run soak -- raft-store`: each seed runs every scenario, or the one that `--scenario NAME`
 * selects. Those of the model check thousands of calls per seed, so pass a small `--seeds`.
 */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { SCENARIOS, SMALL_SCENARIOS } from './simulation/scenarios.ts';

/** One seed in this many runs at the size of the tests, which costs several times as much. */
const FULL_SIZE_EVERY = 40;

export const scenarios: readonly string[] = Object.keys(SCENARIOS);

export function run(options: SoakOptions, scenario?: string): Promise<SoakResult> {
  return soak(options, async (seed) => {
    const all = Object.entries(seed % FULL_SIZE_EVERY === 0 ? SCENARIOS : SMALL_SCENARIOS);
    const selected = all.filter(([name]) => name === (scenario ?? name));
    const sums: Record<string, number> = {};
    for (const [, runScenario] of selected) {
      for (const [name, count] of Object.entries(await runScenario(seed))) {
        sums[name] = (sums[name] ?? 0) + count;
      }
    }
    return sums;
  });
}
