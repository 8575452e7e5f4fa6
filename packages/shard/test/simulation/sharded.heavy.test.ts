import { simulation } from '@ds/sim/vitest';
import { describe, expect, it } from 'vitest';
import { runSharded } from './scenario.ts';
import {
  lateCleanup,
  REPORTS,
  sessionAcrossMoves,
  staleRouter,
  stallUntilMoved,
  stallUntilMovedBack,
} from './schedules.ts';

simulation(
  'a sharded store is linearizable, ends every plan and keeps its indexes under any faults',
  { seeds: 4, shrinkRuns: 0 },
  (seed) => runSharded(seed),
);

it('a stale router follows a move and maintains a new index', staleRouter);
it('a router that has not seen a new index leaves no entry behind', async () => {
  await expect(runSharded(637922249)).resolves.toBeDefined();
});
it('a session reads its writes through a stale router after a move', sessionAcrossMoves);

describe('no write of a stalled mover does damage', () => {
  it('after another mover has finished the move', stallUntilMoved);
  it('after the keys have moved back', stallUntilMovedBack);
  it('after its own cleanup timed out', lateCleanup);
});

describe('bugs reported against other systems', () => {
  for (const [title, schedule] of Object.entries(REPORTS)) it(title, schedule);
});

it.each([5_000_049, 5_001_118])(
  'a build deletes the global entry that a stale router orphaned (seed %i)',
  async (seed) => {
    expect((await runSharded(seed)).writes).toBeGreaterThan(0);
  },
);
