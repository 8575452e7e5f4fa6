// A worker that removes an expired saga is paused, and its deletion arrives after the id has been reused.
import { sleep } from '@ds/clock';
import type { Journal } from '@ds/journal';
import { expect, it } from 'vitest';
import { type SagaContext, saga } from '../../src/index.ts';
import { sharedJournal } from './shared-journal.ts';

const report = saga('report', async (ctx: SagaContext) => {
  await ctx.receive('begin');
  return ctx.receive('end');
});

it.each(['saga:r', 'saga-index/r', 'saga-receipt/inbox/r', 'saga-receipt/cursor/r'])(
  'a late deletion of %s spares the next saga with that id',
  async (stream) => {
    const { place, journal, join, until } = await sharedJournal();
    const deleteStream = journal.deleteStream.bind(journal);
    let late: Promise<void> | undefined;
    journal.deleteStream = ((...args) => {
      if (args[0] !== stream || late) return deleteStream(...args);
      late = sleep(place.clock, 120_000).then(() => deleteStream(...args));
      return late;
    }) satisfies Journal['deleteStream'];

    const options = { retentionMs: 60_000, leaseMs: 15_000 };
    const first = await join([report], options);
    await until(first.signalWithStart(report, 'r', { name: 'begin' }));
    await until(first.signal('r', 'end'));
    const second = await join([report], options);
    for (let other = 0; !late && other < 100; other += 1) {
      await place.clock.run(5_000);
      if (!late) await until(first.start(report, `other-${other}`));
    }
    expect(late).toBeDefined();

    await until(second.signalWithStart(report, 'r', { name: 'begin', reuseId: true }));
    await until(second.signal('r', 'begin'));
    await until(late!);
    const { sagas } = await until(second.find({ prefix: 'r', state: 'waiting' }));
    expect(sagas).toHaveLength(1);
    const { unreadSignals } = await until(second.describe('r'));
    expect(unreadSignals).toEqual([{ name: 'begin', count: 1 }]);
  },
);

it('a client starts without reading the index, however many sagas have ended', async () => {
  const { counts, join, until, pass } = await sharedJournal();
  const job = saga('job', () => 'done');
  const worker = await join([job]);
  await until(Promise.all(Array.from({ length: 500 }, (_, n) => worker.start(job, `j${n}`))));
  await pass(1);

  const before = counts.recordsRead;
  const client = await join([]);
  expect(await until((await until(client.startByName('job', 'new'))).result())).toBe('done');
  await pass(2);
  expect(counts.recordsRead - before).toBeLessThan(100);
});
