/** The crash and corruption sweeps under tiered compaction, and across a switch of strategy. */
import {
  corruptEveryByte,
  injectFaultEverywhere,
  SEEDS_PER_WORKLOAD,
  sweep,
} from '@ds/sim/engines';
import { expect, it } from 'vitest';
import { seedsFrom } from '../seeds.ts';
import { lsmEngine } from './lsm-engine.ts';

for (const strategy of ['tiered', 'alternating'] as const) {
  it.each(seedsFrom(1, 3))(
    `${strategy} compaction keeps every guarantee under every fault (seed %i)`,
    async (number) => {
      const { points } = await sweep(lsmEngine({}, strategy), number * (SEEDS_PER_WORKLOAD + 1));
      expect(points).toBeGreaterThan(100);
    },
  );
}

it('a power cut at any sync of a tiered store loses nothing', async () => {
  const met = await injectFaultEverywhere(lsmEngine({}, 'tiered'), {
    seed: 1,
    fault: 'power cut',
    takes: ({ operation }) => operation === 'datasync',
  });
  expect(met).toBeGreaterThan(30);
});

it('a flipped bit in a tiered store is reported or harmless', async () => {
  const takes = (_kind: string, position: number): boolean => position % 7 === 0;
  const counts = await corruptEveryByte(lsmEngine({}, 'tiered'), 'flipped bit', { takes });
  expect(counts['table: reported']).toBeGreaterThan(50);
});
