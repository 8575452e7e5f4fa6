/** Runs each lab test as a simulation over a few seeds. */
import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { Lab, type LabOptions } from './lab.ts';

/** Runs the test for two seeds; `DS_SEEDS=300` makes it six hundred. */
export function labTest(
  name: string,
  options: LabOptions,
  body: (lab: Lab) => Promise<void>,
): void {
  simulation(name, { seeds: 2 }, async (seed) => {
    const lab = new Lab(seed, options);
    try {
      await body(lab);
    } finally {
      await lab.world.close().catch(() => {});
    }
  });
}

/** Restarts and reconnects all servers, commits a command, and expects identical histories. */
export async function expectConvergence(lab: Lab): Promise<void> {
  lab.setUnreliable(false);
  lab.restart(...lab.ids);
  lab.connect(...lab.ids);
  await lab.until(() => lab.ids.every((id) => lab.isUp(id)));
  await lab.one('end', lab.ids.length);
  const [first, ...others] = lab.ids.map((id) => lab.history(id));
  for (const other of others) expect(other).toEqual(first);
}
