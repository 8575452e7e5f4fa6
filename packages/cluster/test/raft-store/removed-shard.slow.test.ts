/** A prepare that arrives after one of its transaction's other shards has been removed. */
import { expect, it, vi } from 'vitest';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

it.each([
  ['is refused', false, 'stale'],
  ['is aborted beside 0.5.0, whose replicas accept it', true, 'prepared'],
])('a part that names a removed shard %s', async (_name, isOld, vote) => {
  await using cluster = new SimulatedCluster({ members: ['a'] });
  const member = await cluster.member('a');
  const host = await cluster.run(storeHostOf(member));
  const { catalog } = host;
  if (isOld) {
    await cluster.until(() => catalog.hosts.has('a'));
    const { release: _, ...record } = catalog.hosts.get('a')!;
    const updateHost = catalog.updateHost.bind(catalog);
    vi.spyOn(catalog, 'updateHost').mockResolvedValue(undefined as never);
    await cluster.run(updateHost('a', () => record, host.closed));
  }
  const definition = { topology: 'raft', shards: 2, splitAt: ['m'] } as const;
  const store = await cluster.run(member.store('s', definition, { encoding: 'json' }));
  const { router } = host.hosted(catalog.stores.get('s')!.id)!.raft!.store;
  const { batcher } = router.route(0);
  const submit = vi.spyOn(batcher, 'submit');
  await cluster.run(store.batch(['a', 'z'].map((key) => ({ type: 'put', key, value: 'first' }))));
  const [prepare] = submit.mock.calls[0]!;
  expect(prepare).toMatchObject({ transaction: { participants: [0, 1] } });
  await cluster.run(store.put('a', 'second'));
  await cluster.run(member.stores.alter('s', { shards: 1, splitAt: null }));
  await cluster.until(() => router.isRemoved(1));

  // Its coordinator does nothing more, as after a crash.
  const transaction = { id: router.newTransactionId(), part: 0, participants: [0, 1] };
  const late = batcher.submit({ ...prepare, transaction } as never, router.begin().deadlineMs);
  expect(await cluster.run(late)).toMatchObject({ status: vote });
  expect(await cluster.run(store.get('a'))).toMatchObject({ value: 'second' });
  await cluster.run(member.stores.alter('s', { shards: 2 }));
});
