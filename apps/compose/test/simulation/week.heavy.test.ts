import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { runSmallWeek } from './week/scenario.ts';

simulation(
  'the ticket shop keeps its promises through a week',
  { seeds: 10, minSeeds: 1, evidence: reachedEachCheck },
  runSmallWeek,
);

/** Without these, a check would pass because it had nothing to check. */
function reachedEachCheck(runs: readonly Record<string, number>[]): void {
  const names = ['forgotten', 'leftOvernight', 'turnsBesideFlood', 'exhaustedKeys', 'mails'];
  for (const name of [...names, 'indexes', 'soldOut', 'largeKept', 'tooLarge']) {
    expect(Math.max(...runs.map((run) => run[name]!)), name).toBeGreaterThan(0);
  }
}
