import { expect, it } from 'vitest';
import { plansOf } from '../../src/batch/plan.ts';
import { Scheduler } from '../../src/batch/scheduler.ts';
import { dataset } from '../../src/batch.ts';

it('the largest partitions of a stage start first', () => {
  const job = dataset<[string, number]>('in').reduceByKey((a, b) => a + b);
  const split = { split: [], nodes: [] };
  const scheduler = new Scheduler({
    plan: plansOf({ job }).get('job')!,
    exportName: 'job',
    splits: new Map([[0, [split, split]]]),
    partitions: 3,
    memoryBytes: 1_024,
    maxAttempts: 1,
  });
  scheduler.join({ worker: 'a', id: 'a', slots: 2 });
  const counters = {
    digest: 0,
    rowsSkipped: 0,
    rowsRead: 0,
    rowsWritten: 0,
    bytes: 0,
    spills: 0,
    warnings: [],
  };
  for (const task of scheduler.assign()) {
    const blocks = task.partition === 0 ? [1, 5, 4] : [4, 1, 3];
    const runs = blocks.map((count, partition) => ({ partition, first: 0, count }));
    scheduler.settle(task, { kind: 'done', runs, ...counters });
  }
  expect(scheduler.assign().map(({ partition }) => partition)).toEqual([2, 1]);
});
