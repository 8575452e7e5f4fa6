/** Flattens the counters of a run into one record, so that a soak can sum them over seeds. */
import type { World } from './world.ts';
import type { WorldCounts } from './world-options.ts';

/**
 * Returns the world's counters, plus a count over all nodes for each disk operation and injected
 * disk fault: `'disk write'`, `'disk write short'`, `'disk datasync crash'`.
 */
export function coverage(world: World): WorldCounts & Record<string, number> {
  const reached: WorldCounts & Record<string, number> = { ...world.counts() };
  for (const { disk } of world.nodes) {
    for (const [what, count] of Object.entries(disk.status().reached)) {
      reached[`disk ${what}`] = (reached[`disk ${what}`] ?? 0) + count;
    }
  }
  return reached;
}
