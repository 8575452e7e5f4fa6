/** Tests of backlogs that every index must pass. */
import type { Journal } from '@ds/journal';
import { expect, it, vi } from 'vitest';
import { type Definition, type SagaContext, type Sagas, saga, throttle } from '../src/index.ts';

export interface BacklogSite<Tx = unknown> {
  /** Opens a worker with two slots. Earlier ones have been closed. */
  open(sagas: Definition[]): Promise<Sagas<Tx>>;
  /** The number of records of histories that have been read. */
  recordsRead(): number;
  /** Makes the index look as the previous release would have left it. */
  downgrade(): Promise<void>;
}

const JOBS = 1_200;
const PATIENT = { timeout: 60_000, interval: 20 };
const hang = ({ signal }: { signal: AbortSignal }) =>
  new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));

export function testBacklogs<Tx>(siteOf: () => Promise<BacklogSite<Tx>>): void {
  /** Leaves jobs that wait for a slot, with priorities that reverse their order, and reopens them. */
  async function reopened(wakeAtMs: number, change: (site: BacklogSite<Tx>) => unknown) {
    const site = await siteOf();
    const begun: number[] = [];
    const gate = Promise.withResolvers<void>();
    const define = (isDoomed: boolean) =>
      saga('job', async (ctx: SagaContext, n: number) => {
        if (wakeAtMs > 0 && n >= 0) await ctx.sleepUntil(wakeAtMs);
        await ctx.step('work', {
          run: isDoomed ? hang : () => gate.promise.then(() => begun.push(n)),
        });
      });

    const job = define(true);
    const first = await site.open([job]);
    await Promise.all([-1, -2].map((n) => first.start(job, `hangs${n}`, n)));
    const start = (n: number) => first.start(job, `j${n}`, n, { priorityMs: 600_000 * (n + 1) });
    await Promise.all(Array.from({ length: JOBS }, (_, n) => start(n)));
    await first.close({ graceMs: 0 });
    await change(site);
    await vi.waitFor(() => expect(Date.now()).toBeGreaterThan(wakeAtMs), PATIENT);

    const before = site.recordsRead();
    const sagas = await site.open([define(false)]);
    await vi.waitFor(() => expect(sagas.status().running).toBe(2), PATIENT);
    const drain = async (): Promise<number[]> => {
      gate.resolve();
      await vi.waitFor(() => expect(begun).toHaveLength(JOBS + 2), PATIENT);
      await sagas.close();
      return begun.filter((n) => n >= 0);
    };
    return { read: site.recordsRead() - before, drain };
  }

  /** Two slots may swap neighbours. */
  function expectByPriority(order: number[]): void {
    expect(new Set(order).size).toBe(JOBS);
    const misplaced = order.slice(4).filter((n, at) => Math.abs(n - (JOBS - 5 - at)) > 8);
    expect(misplaced).toEqual([]);
  }

  it('a worker reads only the sagas that it runs, and drains the others by priority', async () => {
    const { read, drain } = await reopened(0, () => {});
    expect(read).toBeLessThan(20);
    expectByPriority(await drain());
  });

  it('more tenants than a worker has in memory take turns, at slots and at a throttle', async () => {
    const [site, called, done] = [await siteOf(), [] as number[], new Set<number>()];
    const limited = throttle('api', { limit: 1_000, per: 'second' });
    const define = (isDoomed: boolean) =>
      saga('job', async (ctx: SagaContext, n: number) => {
        await ctx.step('work', { run: isDoomed ? hang : () => called.push(n) });
        await ctx.step('call', { throttle: limited, run: () => void done.add(n) });
      });
    const first = await site.open([define(true)]);
    const start = (n: number) =>
      first.startByName('job', `j${n}`, n, { tenant: `é ${Math.max(n, 59)}` });
    await Promise.all(Array.from({ length: 200 }, (_, n) => start(n)));
    await first.close({ graceMs: 0 });

    // The first 60 sagas are of one tenant.
    const sagas = await site.open([define(false)]);
    await vi.waitFor(() => expect(done.size).toBe(200), PATIENT);
    await sagas.close();
    expect(called.slice(-30).filter((n) => n >= 60)).toEqual([]);
  });

  it('sleeps that have ended together are drained whole, without a read of each beforehand', async () => {
    const { read, drain } = await reopened(Date.now() + 1_000, () => {});
    expect(read).toBeLessThan(20);
    expect(new Set(await drain()).size).toBe(JOBS);
  });

  it("the previous release's backlog is drained whole", async () => {
    const { drain } = await reopened(0, (site) => site.downgrade());
    expect(new Set(await drain()).size).toBe(JOBS);
  });

  it('find and list agree, and read no history unless the previous release has written it', async () => {
    const site = await siteOf();
    const nap = saga('nap', (ctx) => ctx.sleep(1e9));
    const done = saga('done', () => 1);
    const ask = saga('ask', (ctx: SagaContext, timeoutMs: number) =>
      timeoutMs === 0 ? ctx.child('kid', nap, undefined) : ctx.receive('go', { timeoutMs }),
    );
    const sagas = await site.open([nap, ask, done]);
    await sagas.start(ask, 'child', 0, { priorityMs: 5 });
    for (const [id, timeoutMs] of [
      ['late', 2e9],
      ['soon', 1e8],
    ] as const)
      await sagas.start(ask, id, timeoutMs);
    await (await sagas.start(done, 'done')).result();
    await vi.waitFor(async () => {
      expect((await sagas.list({ state: 'asleep' })).map(({ id }) => id)).toEqual(['child/kid']);
      expect(await sagas.list({ state: 'ready' })).toEqual([]);
    }, PATIENT);

    const [first] = await sagas.list({ state: 'waiting', limit: 1 });
    const [second] = await sagas.list({ state: 'waiting', limit: 1, after: first });
    const rest = await sagas.list({ state: 'waiting', after: second });
    expect([first, second, ...rest]).toEqual(
      ['child', 'soon', 'late'].map((id) => ({ id, state: 'waiting', atMs: expect.any(Number) })),
    );

    const before = site.recordsRead();
    const page = await sagas.find();
    expect(site.recordsRead()).toBe(before);
    const startedAtMs = expect.any(Number);
    expect(page.sagas).toEqual([
      { id: 'child', saga: 'ask', state: 'waiting', startedAtMs, priorityMs: 5 },
      {
        id: 'child/kid',
        saga: 'nap',
        state: 'asleep',
        startedAtMs,
        priorityMs: 5,
        parentId: 'child',
      },
      { id: 'done', saga: 'done', state: 'ended', startedAtMs, ending: 'completed' },
      { id: 'late', saga: 'ask', state: 'waiting', startedAtMs },
      { id: 'soon', saga: 'ask', state: 'waiting', startedAtMs },
    ]);
    await site.downgrade();
    expect(await sagas.find()).toEqual(page);
    await sagas.close();
  });
}

/** Counts the records of histories that are read from a journal. */
export function countReads(journal: Pick<Journal<unknown>, 'read'>): () => number {
  const read = journal.read.bind(journal);
  let count = 0;
  journal.read = async function* (options) {
    for await (const page of read(options)) {
      if (options?.stream?.startsWith('saga:')) count += page.length;
      yield page;
    }
  };
  return () => count;
}
