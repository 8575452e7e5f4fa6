/** A prepare that arrives after one of its transaction's other shards has been removed. */
import { expect, it, vi } from 'vitest';
import { startStore } from './start-store.ts';

it.each([
  ['is refused', false, 'stale'],
  ['is aborted beside 0.5.0, whose replicas accept it', true, 'prepared'],
])('a part that names a removed shard %s', async (_name, isOld, vote) => {
  await using test = await startStore({ splitAt: ['m'] }, { node: 'a', isBesideOldMembers: isOld });
  const { store, run, alter } = test;
  const { router } = test.inner;
  const { batcher } = router.route(0);
  const submit = vi.spyOn(batcher, 'submit');
  await run(store.batch(['a', 'z'].map((key) => ({ type: 'put', key, value: 'first' }))));
  const [prepare] = submit.mock.calls[0]!;
  expect(prepare).toMatchObject({ transaction: { participants: [0, 1] } });
  await run(store.put('a', 'second'));
  await run(alter({ shards: 1 }));
  await test.world.runUntil(() => router.isRemoved(1), { withinMs: 10_000 });

  // Its coordinator does nothing more, as after a crash.
  const transaction = { id: router.newTransactionId(), part: 0, participants: [0, 1] };
  const late = batcher.submit({ ...prepare, transaction } as never, router.begin().deadlineMs);
  expect(await run(late)).toMatchObject({ status: vote });
  expect(await run(store.get('a'))).toMatchObject({ value: 'second' });
  await run(alter({ shards: 2 }));
});
