/** Node warns of a leak when a signal has more than ten listeners. */
import { getEventListeners } from 'node:events';
import { expect, it } from 'vitest';
import { startStore } from './start-store.ts';

it('open snapshots share one listener, and all close with their store', async () => {
  await using test = await startStore({}, { node: 'a' });
  const { store, inner, run } = test;
  const listeners = (): number => getEventListeners(inner.closed, 'abort').length;
  const snapshots = [await run(store.snapshot())];
  const withOne = listeners();
  while (snapshots.length < 12) snapshots.push(await run(store.snapshot()));
  expect(listeners()).toBe(withOne);

  await run(inner.close('the store is closed'));
  for (const snapshot of snapshots) {
    await expect(run(snapshot.get('k'))).rejects.toMatchObject({ code: 'KV_CLOSED' });
  }
});
