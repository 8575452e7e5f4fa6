/** One process opens a directory again, as a reloaded module does. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Definition, saga } from '@ds/saga';
import { expect, it, onTestFinished } from 'vitest';
import { type OpenClusterOptions, openCluster } from '../../src/index.ts';
import { openQueue, openSagas } from '../../src/services.ts';

function application() {
  const directory = mkdtempSync(join(tmpdir(), 'ds-reloads-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return async (options: Partial<OpenClusterOptions> = {}) => {
    const cluster = await openCluster({ name: 'app', directory, onProblem() {}, ...options });
    onTestFinished(() => cluster.close());
    return cluster;
  };
}

it('calls with equal options share one member, until it is closed', async () => {
  const open = application();
  const [first, second] = await Promise.all([open(), open()]);
  expect(second).toBe(first);
  await first.put('key', 'kept');
  await expect(open({ zone: 'east' })).rejects.toMatchObject({
    code: 'STORAGE_LOCKED',
    message: expect.stringContaining('already open in this process, with another value of zone'),
  });
  // A dev server does not await what a module does on its disposal.
  void first.close();
  const third = await open({ zone: 'east' });
  expect(third).not.toBe(first);
  expect(await third.get('key')).toBe('kept');
});

it('the workers and sagas of a reloaded module replace the earlier ones', async () => {
  const open = application();
  async function evaluate(edition: string) {
    const cluster = await open();
    const queue = await openQueue(cluster, 'jobs', { retentionMs: 60_000 });
    const workers = [queue.work(() => edition), queue.work(() => edition)];
    const order = saga('order').step('pack', { run: () => edition, compensate: null });
    return { cluster, queue, workers, order, sagas: await openSagas(cluster, [order]) };
  }
  const old = await evaluate('old');
  let hasOtherEnded = false;
  const other = (await openQueue(old.cluster, 'other')).work(() => {});
  void other.done.then(() => (hasOtherEnded = true));
  await expect(openSagas(old.cluster, [old.order])).rejects.toThrow('already open');

  const { queue, workers, order, sagas } = await evaluate('new');
  await Promise.all(old.workers.map(({ done }) => done));
  await workers[1]!.close();
  expect(await queue.waitFor(await queue.add(1))).toMatchObject({ result: 'new' });
  await sagas.start(order, 'o');
  await expect
    .poll(async () => (await sagas.describe('o'))?.results, { timeout: 60_000 })
    .toEqual({ pack: 'new' });
  expect(hasOtherEnded).toBe(false);
});

it("a second evaluation never breaks the first one's sagas, and adds its own", async () => {
  const open = application();
  const problems: string[] = [];
  const define = (name: string, edition: string) =>
    saga(name)
      .signal('go')
      .step('pack', { run: () => edition, compensate: null });
  const evaluate = async (sagas: Definition[], options = {}) =>
    openSagas(await open({ onProblem: (problem) => problems.push(problem) }), sagas, options);
  const [order, refund] = [define('order', 'old'), define('refund', 'old')];
  const [first] = await Promise.all([evaluate([order, refund]), evaluate([order])]);
  const waiting = (await first.start(order, 'waiting')).result();

  const changed = saga('order').step('other', { run: () => 1, compensate: null });
  await expect(evaluate([changed])).rejects.toMatchObject({ code: 'SAGA_DEFINITION_CHANGED' });
  const invoice = define('invoice', 'new');
  const second = await evaluate([define('order', 'new'), invoice], { maxRunning: 5 });
  expect(problems).toContainEqual(expect.stringContaining('maxRunning 5 is not applied'));
  const runs = [await first.start(refund, 'refund'), await second.start(invoice, 'invoice')];
  for (const id of ['waiting', 'refund', 'invoice']) await first.signal(id, 'go');
  expect(await Promise.all([waiting, ...runs.map((run) => run.result())])).toMatchObject([
    { pack: 'new' },
    { pack: 'old' },
    { pack: 'new' },
  ]);

  // A dev server does not await what a module does on its disposal.
  void first.close();
  const third = await evaluate([order]);
  expect((await third.describe('waiting')).results).toMatchObject({ pack: 'new' });
});
