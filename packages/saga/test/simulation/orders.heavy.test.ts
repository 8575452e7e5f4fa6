import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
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
