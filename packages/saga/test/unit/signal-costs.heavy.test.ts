import { expect, it } from 'vitest';
import { costOf, WORKLOADS } from '../signal-costs.ts';

const LARGE = process.env.DS_EXTENDED ? 10_000 : 1_000;

it.each(WORKLOADS)(
  'a signal costs the same, however many there are: %o',
  async (workload) => {
    const [few, many] = [await costOf(workload, 100), await costOf(workload, LARGE)];
    expect([few.handled, many.handled]).toEqual([100, LARGE]);
    expect(many.bytesWritten / LARGE).toBeLessThan((1.25 * few.bytesWritten) / 100);
    expect(many.recordsRead / LARGE).toBeLessThan((1.5 * few.recordsRead) / 100 + 1);
    if (workload.isBurst && !workload.reusesId)
      expect(many.bytesWritten / LARGE).toBeLessThan(2_000);
  },
  600_000,
);
