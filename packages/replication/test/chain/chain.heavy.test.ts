import { simulation } from '@ds/sim/vitest';
import { describe, expect, it } from 'vitest';
import { RECOVERY } from './recovery.ts';
import { runChain } from './scenario.ts';
import { BAD_INPUT, FAULTS } from './schedules.ts';

simulation(
  'a chain is linearizable, loses no acknowledged write and recovers after any faults',
  { seeds: 10, shrinkRuns: 0 },
  (seed) => runChain(seed),
);

it('a tail whose log was just truncated promotes the joining node of an idle chain', async () => {
  expect((await runChain(5_000_352)).reorderedChains).toBe(1);
});

describe('scripted faults', () => {
  for (const [title, schedule] of Object.entries(FAULTS)) it(title, schedule);
});

describe('operator faults', () => {
  for (const [title, schedule] of Object.entries(RECOVERY)) it(title, schedule);
});

describe('bad input is rejected and loses nothing', () => {
  for (const [title, schedule] of Object.entries(BAD_INPUT)) it(title, schedule);
});
