/**
 * `npm run soak -- raft-store`: each seed runs every scenario, or the one that `--scenario NAME`
 * selects. Those of the model check thousands of calls per seed, so pass a small `--seeds`.
 */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { SCENARIOS } from './simulation/scenarios.ts';

export const scenarios: readonly string[] = Object.keys(SCENARIOS);

export function run(options: SoakOptions, scenario?: string): Promise<SoakResult> {
  const selected = Object.entries(SCENARIOS).filter(([name]) => name === (scenario ?? name));
  return soak(options, async (seed) => {
    const sums: Record<string, number> = {};
    for (const [, runScenario] of selected) {
      for (const [name, count] of Object.entries(await runScenario(seed))) {
        sums[name] = (sums[name] ?? 0) + count;
      }
    }
    return sums;
  });
}
