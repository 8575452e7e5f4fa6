import { expect, it } from 'vitest';
import { openPlanted, replaced } from '../planted/open-planted.ts';
import { runLeaseStory } from './lease-scenario.ts';
import type { OpenNode } from './run-store.ts';

const { DS_SEEDS = '1', DS_FIRST_SEED } = process.env;
const SEEDS = Math.ceil(6 * Number(DS_SEEDS));
const first = Number(DS_FIRST_SEED ?? 1);

it('under faults, a lease never expires early and always expires eventually', {
  timeout: 3_600_000,
}, async () => {
  let kept = 0;
  for (let seed = first; seed < first + SEEDS; seed += 1) {
    const story = await runLeaseStory(seed);
    expect(story.failure, `replay: DS_FIRST_SEED=${seed}`).toBeUndefined();
    kept += story.kept;
  }
  expect(kept).toBeGreaterThan(SEEDS);
});

it('the simulation notices a leader whose clock runs four times as fast', async () => {
  const open: OpenNode = (options) =>
    openPlanted(options, {
      machine: (machine) =>
        replaced(machine, {
          opened: (node, clock) => {
            const fast = replaced(clock, { monotonic: () => 4 * clock.monotonic() });
            machine.opened!(node, fast);
          },
        }),
    });
  for (let seed = 1; ; seed += 1) {
    const { failure } = await runLeaseStory(seed, open);
    if (failure?.includes('a lease that is kept alive')) break;
    expect(seed).toBeLessThan(20);
  }
});
