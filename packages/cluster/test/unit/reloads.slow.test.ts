/** One process opens a directory again, as a reloaded module does. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { saga } from '@ds/saga';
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
