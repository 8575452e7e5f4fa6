/** Priorities, the reports of long steps, and `find`. */
import { sleep } from '@ds/clock';
import { describe, expect, it } from 'vitest';
import {
  type Definition,
  type FindOptions,
  type FoundSaga,
  type SagaContext,
  type Sagas,
  type StepCall,
  saga,
} from '../../src/index.ts';
import { Fixture } from './fixture.ts';
import { sharedJournal } from './shared-journal.ts';

const PAID = { priorityMs: 600_000 };
const MINUTE_MS = 60_000;
const never = () => new Promise<never>(() => {});

describe('a priority', () => {
  /** One slot, which a job holds for 100 ms. */
  async function service() {
    const begun: string[] = [];
    const work = (ctx: SagaContext) =>
      ctx.step('work', {
        run: () => sleep(place.clock, 100).finally(() => begun.push(ctx.sagaId)),
      });
    const job = saga('job', async (ctx, again?: boolean): Promise<unknown> => {
      return again ? ctx.continueAsNew(false) : work(ctx);
    });
    const parent = saga('parent', (ctx) => ctx.child('job', job, false));
    const place = new Fixture({ sagas: [job, parent], maxRunning: 1 });
    const sagas = await place.open();
    for (let n = 0; n < 20; n += 1) await place.until(sagas.start(job, `free-${n}`));
    return { place, sagas, job, parent, begun };
  }
  type Service = Awaited<ReturnType<typeof service>>;

  it.each<[string, (it: Service) => Promise<unknown>]>([
    ['start', ({ sagas, job }) => sagas.start(job, 'paid', false, PAID)],
    ['startByName', ({ sagas }) => sagas.startByName('job', 'paid', false, PAID)],
    [
      'signalWithStart',
      ({ sagas, job }) => sagas.signalWithStart(job, 'paid', { name: 'go', ...PAID }),
    ],
    ['a later round', ({ sagas, job }) => sagas.start(job, 'paid', true, PAID)],
    ['a child', ({ sagas, parent }) => sagas.start(parent, 'paid', undefined, PAID)],
    [
      'a schedule',
      ({ sagas, job }) =>
        sagas.schedule(job, 'paid', (ms) => (Math.floor(ms / 200) + 1) * 200, false, PAID),
    ],
    [
      'a restart',
      async ({ sagas, job, place }) => {
        await sagas.start(job, 'paid', false, PAID);
        await place.open();
      },
    ],
  ])('overtakes a backlog through %s', async (_, start) => {
    const running = await service();
    await running.place.until(start(running));
    await running.place.clock.run(600);
    expect(running.begun.slice(0, 5).filter((id) => id.startsWith('paid'))).not.toEqual([]);
  });

  it('overtakes later rounds while a job of another name waits too', async () => {
    const begun: string[] = [];
    const video = saga('video', (ctx) => ctx.step('encode', { run: never }));
    const sync = saga('sync', async (ctx, pages: number): Promise<unknown> => {
      await ctx.step('page', {
        run: () => sleep(place.clock, 100).finally(() => begun.push(ctx.sagaId)),
      });
      return pages > 1 ? ctx.continueAsNew(pages - 1) : undefined;
    });
    const place = new Fixture({ sagas: [video, sync], maxRunning: 2 });
    const sagas = await place.open();
    await place.until(sagas.start(video, 'running'));
    await place.until(sagas.start(sync, 'free', 50));
    await place.until(sagas.start(video, 'waiting'));
    await place.until(sagas.start(sync, 'paid', 1, PAID));

    await place.clock.run(350);
    expect(begun).toEqual(['free', 'paid', 'free']);
  });

  it('is rejected under a single queue that keeps the order of starts', async () => {
    const ledger = saga('ledger', { concurrency: { limit: 1 } }, async () => {});
    const { join, until } = await sharedJournal();
    const [worker, client] = [await join([ledger]), await join([])];
    const remedy = /add order: 'priority'/;
    await expect(worker.start(ledger, 'a', undefined, PAID)).rejects.toThrow(remedy);
    await expect(until(client.startByName('ledger', 'a', null, PAID))).rejects.toThrow(remedy);
    await expect(worker.schedule(ledger, 'a', () => null, undefined, PAID)).rejects.toThrow(remedy);
    expect((await until(client.find())).sagas).toEqual([]);
  });

  it("reaches the slots of other workers before its busy owner's next heartbeat", async () => {
    const { join, until, place } = await sharedJournal();
    const begun: string[] = [];
    const job = saga('job', (ctx, ms: number) =>
      ctx.step('work', { run: () => sleep(place.clock, ms).finally(() => begun.push(ctx.sagaId)) }),
    );
    const options = { maxRunning: 1, leaseMs: MINUTE_MS };
    const [busy, other] = [await join([job], options), await join([job], options)];
    await until(busy.start(job, 'film', 5 * MINUTE_MS));
    for (let n = 0; n < 100; n += 1) await until(other.start(job, `free-${n}`, 100));
    // More than one record offers.
    for (let n = 0; n < 40; n += 1) await until(busy.start(job, `paid-${n}`, 100, PAID));

    await place.clock.run(6_500);
    expect(begun.filter((id) => id.startsWith('paid'))).toHaveLength(40);
  });
});

describe('a long step', () => {
  async function started(run: (call: StepCall, place: Fixture) => Promise<unknown>) {
    const video: Definition = saga('video', (ctx) =>
      ctx.step('encode', { run: (call) => run(call, place) }),
    );
    const place: Fixture = new Fixture({ sagas: [video] });
    const sagas = await place.open();
    await place.until(sagas.startByName('video', 'v'));
    return { place, sagas };
  }

  it.each([
    [9, 'done'],
    [11, 'TimeoutError'],
  ])('that reports every %i minutes ends with %s', async (minutes, outcome) => {
    const { place, sagas } = await started(async ({ progress, signal }, { clock }) => {
      for (let frame = 1; frame <= 5 && !signal.aborted; frame += 1) {
        progress(frame);
        await sleep(clock, minutes * MINUTE_MS);
      }
      return signal.reason?.name ?? 'done';
    });
    expect(await place.until(sagas.result('v'))).toBe(outcome);
  });

  it('continues from its report after a crash, and the history does not have that', async () => {
    const { place, sagas } = await started(async ({ progress, lastProgress }) => {
      const last = await lastProgress<string>();
      if (last) return last.length;
      await progress('frame 7');
      return never();
    });
    await place.clock.run(0);
    expect((await place.until(sagas.describe('v'))).stepProgress).toEqual({ encode: 'frame 7' });

    const reopened = await place.open();
    expect(await place.until(reopened.result('v'))).toBe(7);
    expect((await reopened.describe('v')).stepProgress).toBeUndefined();
    for await (const event of reopened.history('v'))
      expect(JSON.stringify(event)).not.toContain('frame');
  });

  it('is not blamed for clean shutdowns', async () => {
    let { place, sagas } = await started(({ attempt }) =>
      attempt > 10 ? Promise.resolve(attempt) : never(),
    );
    for (let deploys = 0; deploys < 10; deploys += 1) {
      await place.clock.run(100);
      await place.until(sagas.close({ graceMs: 0 }));
      sagas = await place.open();
    }
    expect(await place.until(sagas.result('v'))).toBe(11);
  });

  it('cannot report once another worker has taken over', async () => {
    const { join, pass, until } = await sharedJournal();
    const calls: StepCall[] = [];
    const video = saga('video', (ctx) =>
      ctx.step('encode', { run: (call) => calls.push(call) && never() }),
    );
    const [first, second] = [await join([video]), await join([video])];
    await until(first.start(video, 'v'));
    await pass(1);
    await until(Promise.resolve(calls[0]!.progress('before')));

    const reconnect = first.cutOff();
    const late = Promise.resolve(calls[0]!.progress('deposed')).catch(({ name }) => name);
    await pass(3);
    reconnect();
    expect(await until(late)).toBe('AbortError');
    expect(await until(calls[1]!.lastProgress())).toBe('before');
    expect((await until(second.describe('v'))).stepProgress).toEqual({ encode: 'before' });
  });
});

describe.each(['an embedded store', 'a shared journal'])('find on %s', (kind) => {
  const video = saga('video', (ctx) => ctx.receive('go', { timeoutMs: MINUTE_MS }));
  const nap = saga('nap', (ctx) => ctx.sleep(MINUTE_MS));
  const ids = ['a%/1', 'a%/2', 'a%/3', 'a%/é', 'a%0', 'ab/1'];

  async function filled() {
    const { place, join } = await sharedJournal();
    const embedded = new Fixture({ sagas: [video, nap] });
    const [clocked, sagas]: [Fixture, Sagas] =
      kind === 'a shared journal'
        ? [place, await join([video, nap])]
        : [embedded, await embedded.open()];
    for (const id of ids.toReversed()) await clocked.until(sagas.start(video, id, undefined, PAID));
    await clocked.until(sagas.start(nap, 'a%/nap'));
    await clocked.until(sagas.cancel('a%/2').then(() => sagas.result('a%/2').catch(() => {})));

    const all = async (filters: FindOptions): Promise<FoundSaga[]> => {
      const page = await clocked.until(sagas.find({ ...filters, limit: 2 }));
      return [...page.sagas, ...(page.next ? await all({ ...filters, after: page.next }) : [])];
    };
    return { sagas, all };
  }

  it.each<[FindOptions, string[]]>([
    [{ saga: 'video' }, ids],
    [{ prefix: 'a%/' }, ['a%/1', 'a%/2', 'a%/3', 'a%/nap', 'a%/é']],
    [{ prefix: 'a%/', state: 'waiting' }, ['a%/1', 'a%/3', 'a%/é']],
    [{ state: 'asleep' }, ['a%/nap']],
    [{ prefix: 'b' }, []],
  ])('pages through %j', async (filters, expected) => {
    expect((await (await filled()).all(filters)).map(({ id }) => id)).toEqual(expected);
  });

  it('gives the name, the ending and the priority', async () => {
    const found = await (await filled()).all({ state: 'ended' });
    expect(found).toMatchObject([{ id: 'a%/2', saga: 'video', ending: 'compensated', ...PAID }]);
  });

  it('does not take an undefined prefix for all tenants', async () => {
    const { sagas } = await filled();
    await expect(sagas.find({ prefix: undefined as never })).rejects.toThrow(/find: prefix/);
  });
});
