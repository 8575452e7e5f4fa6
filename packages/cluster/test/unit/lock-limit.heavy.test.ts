import { expect, it } from 'vitest';
import { openManualCluster } from '../manual-cluster.ts';

it('10,000 locks requested together are granted, and one more is refused by name', async () => {
  const { a, settled } = await openManualCluster();
  let release = (): void => {};
  const released = new Promise<void>((resolve) => (release = resolve));
  const calls: Promise<void>[] = [];
  const hold = (i: number): Promise<void> =>
    new Promise((granted) => {
      const work = (): Promise<void> => {
        granted();
        return released;
      };
      calls.push(a.lock(`job/${i}`, work));
    });
  await settled(Promise.all(Array.from({ length: 10_000 }, (_, i) => hold(i))));
  await expect(settled(a.lock('one more', () => {}))).rejects.toMatchObject({
    code: 'RAFT_OVERLOADED',
    message: expect.stringMatching(/too many locks.*'one more'.*10,000/),
  });
  // The queue has no room either, but a waiter is still served.
  const waiting = a.lock('job/0', () => 'served');
  release();
  await settled(Promise.all(calls));
  expect(await settled(waiting)).toBe('served');
});

it('10,000 keys with a TTL take no room from locks, and can be refreshed at their limit', async () => {
  const { a, settled, hold } = await openManualCluster();
  const release = await hold(a, 'held');
  const put = (i: number) => a.put(`session/${i}`, i, { ttlMs: 3_600_000 });
  const results = await settled(
    Promise.allSettled(Array.from({ length: 10_100 }, (_, i) => put(i))),
  );
  const refused = results.filter((result) => result.status === 'rejected');
  expect(refused.map(({ reason }) => reason.code)).toEqual(Array(100).fill('RAFT_OVERLOADED'));
  await settled(put(0));
  await release();
  const locks = Array.from({ length: 900 }, (_, i) => a.lock(`job/${i}`, () => i));
  expect(await settled(Promise.all(locks))).toHaveLength(900);
});
