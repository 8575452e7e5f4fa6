/** Many concurrent writes of one key. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { Bookmark } from '@ds/kv';
import { expect, it } from 'vitest';
import { SimulatedCluster } from './simulated-cluster.ts';

const PUTS = 640;

it.each(['single-leader', 'multi-leader', 'leaderless'] as const)(
  'concurrent puts of one key of a %s store share their reads, and all succeed',
  async (topology) => {
    await using cluster = new SimulatedCluster();
    const store = await cluster.run((await cluster.member('a')).store('s', { topology }));
    if (topology === 'single-leader') await cluster.run(store.transaction((tx) => tx.get('k')));
    await cluster.world.runFor(3_000);
    const remote = await cluster.run((await cluster.connect('x')).store('s'));
    let reads = 0;
    const count = (message: unknown): void => {
      if ((message as { facts: { method: string } }).facts.method === 'get') reads += 1;
    };
    subscribe('ds:kv:call', count);
    using _ = { [Symbol.dispose]: () => void unsubscribe('ds:kv:call', count) };
    const puts = Array.from({ length: PUTS }, (_, i) =>
      (i % 2 ? store : remote).put('k', `${i}`, { signal: new AbortController().signal }),
    );
    expect(new Set(await cluster.run(Promise.all(puts))).size).toBe(PUTS);
    expect(reads).toBeLessThan(PUTS / 10);

    // The second put is overwritten by the third, so its version must not stand for that.
    const hasSessions = store.guarantees.reads.includes('session');
    const bookmarks = [0, 1, 2].map(() => (hasSessions ? new Bookmark() : undefined));
    const three = bookmarks.map((bookmark, i) => store.put('j', `${i}`, { bookmark }));
    const version = (await cluster.run(Promise.all(three)))[1]!;
    expect(String(bookmarks[1])).toBe(String(bookmarks[2]));
    if (topology === 'single-leader') {
      const swap = cluster.run(remote.put('j', '3', { if: { version } }));
      await expect(swap).rejects.toMatchObject({ code: 'KV_CONFLICT' });
      const fenced = cluster.run(remote.get('j', { fence: [{ key: 'j', version }] }));
      await expect(fenced).rejects.toMatchObject({ code: 'KV_FENCED' });
    } else {
      await cluster.run(remote.delete('j', { replaces: version }));
      await cluster.run(store.put('j', '3', { replaces: version }));
      await cluster.world.runFor(1_000);
      const { siblings } = (await cluster.run(store.get('j')))!;
      expect(siblings?.map((value) => Buffer.from(value).toString()).sort()).toEqual(['2', '3']);
    }
  },
  60_000,
);

it('a transaction that arrives behind a long queue waits for its turn', async () => {
  await using cluster = new SimulatedCluster();
  const { world } = cluster;
  const a = await cluster.member('a');
  const store = await cluster.run(a.store('s', { topology: 'raft' }, { encoding: 'json' }));
  await cluster.run(store.put('k', 0));
  const increment = (takesMs: number): Promise<void> =>
    store.transaction(async (tx) => {
      const count = await tx.get('k');
      await new Promise<void>((resolve) => world.after(takesMs, resolve));
      await tx.put('k', count + 1);
    });
  const queued = Array.from({ length: 12 }, () => increment(2_000));
  await world.runFor(3_000);
  await cluster.run(Promise.all([...queued, increment(1)]));
  expect((await cluster.run(store.get('k')))?.value).toBe(13);
});
