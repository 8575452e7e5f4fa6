import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { runOrders } from './orders.ts';

simulation(
  'with default options, no order is shipped, undone or dropped against the facts',
  { seeds: 300, minSeeds: 30, evidence },
  runOrders,
);

function evidence(runs: readonly Record<string, number>[]): void {
  for (const field of ['completed', 'compensated', 'parked', 'reused']) {
    const sum = runs.reduce((total, run) => total + run[field]!, 0);
    expect(sum, field).toBeGreaterThan(runs.length / 4);
  }
}

it('a crash does not let a step be compensated without its lost result', async () => {
  expect((await runOrders(212546397)).parked).toBeGreaterThan(0);
});
