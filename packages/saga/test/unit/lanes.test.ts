/** One job at a time per key, as programs do it that were written before `concurrency` existed. */
import { expect, it } from 'vitest';
import { type SagaContext, saga } from '../../src/index.ts';
import { LEASE_MS, sharedJournal } from './shared-journal.ts';

it('a lane runs its jobs once, alone and in order, through a failure and a crash', async () => {
  const log = new Map<string, string>();
  const upload = saga('upload', async (ctx: SagaContext, file: string) => {
    const note = (what: string) =>
      ctx.step(what, {
        run: ({ idempotencyKey }) => void log.set(idempotencyKey, `${file} ${what}`),
      });
    await note('begins');
    await ctx.sleep(LEASE_MS);
    await note('ends');
    if (file === 'a2') throw new Error('unreadable');
    return file;
  });
  const laneFor = (job: typeof upload) =>
    saga(`${job.name}-lane`, async (ctx) => {
      const { id, input } = (await ctx.receive('job')) as { id: string; input: string };
      return ctx.child('job', job, input, { id });
    });

  const lane = laneFor(upload);
  const { join, until, pass } = await sharedJournal();
  const worker = await join([lane, upload]);
  const web = await join([]);
  const ids = ['a1', 'a2', 'a3', 'a1', 'a4', 'b1'];
  const runs = [];
  for (const id of ids) {
    const job = { name: 'job', payload: { id, input: id }, idempotencyKey: id, reuseId: true };
    runs.push(await until(web.signalWithStart(lane.name, `lane/${id[0]}`, job)));
  }
  await pass(1);
  worker.kill();
  await join([lane, upload]);

  const outcomes = runs.map((run) => run.result().catch(({ code }) => code));
  expect(await until(Promise.all(outcomes))).toEqual(ids.with(1, 'SAGA_COMPENSATED'));
  const lines = [...log.values()];
  expect(lines.filter((line) => line.startsWith('a'))).toEqual(
    ['a1', 'a2', 'a3', 'a4'].flatMap((id) => [`${id} begins`, `${id} ends`]),
  );
  expect(lines.indexOf('b1 begins')).toBeLessThan(lines.indexOf('a1 ends'));
});
