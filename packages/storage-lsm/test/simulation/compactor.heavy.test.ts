/** Remote compactions may be late, lost or duplicated, and their worker may die. */

import { importPatched } from '@ds/internal/planted';
import { describe, expect, it } from 'vitest';
import { BUGS } from '../planted.ts';
import { seedsFrom } from '../seeds.ts';
import { runCompactor } from './compactor-run.ts';

/** A minimum number of seeds, because a single run may not include a worker failure. */
const [first] = seedsFrom(1, 1) as [number];
const SEEDS = Array.from({ length: 6 }, (_, i) => first + i);

describe('a compactor that is another node', () => {
  it('never loses or changes data, and its failures only cost time', async () => {
    let [merges, failedJobs] = [0, 0];
    for (const seed of SEEDS) {
      const run = await runCompactor(seed);
      expect(run.violation, `runCompactor(${seed})`).toBe(undefined);
      merges += run.merges;
      failedJobs += run.failedJobs;
    }
    // Both paths were exercised: remote compactions, and failed ones rerun locally.
    expect(failedJobs).toBeGreaterThan(SEEDS.length);
    expect(merges - failedJobs).toBeGreaterThan(SEEDS.length);
  });

  it('corrupts data if the result of an abandoned job is accepted (planted)', async () => {
    const credulous = await importPatched<typeof import('./compactor-run.ts')>(
      new URL('./compactor-run.ts', import.meta.url),
      BUGS['a result of another merge is accepted']!.patch,
    );
    const violations: string[] = [];
    for (let seed = 1; seed <= 6; seed += 1) {
      // The store may detect the violation first, and throw.
      const failed = (error: Error): { violation: string } => ({ violation: error.message });
      const { violation } = await credulous.runCompactor(seed).catch(failed);
      if (violation !== undefined) violations.push(violation);
    }
    expect(violations.length).toBeGreaterThan(0);
  });
});
