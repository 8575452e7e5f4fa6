/** A ring after disks were lost: what it tells the operator, where wrong advice could cost the data. */
import { expect, it, onTestFinished } from 'vitest';
import { followingWorld } from './following-world.ts';

function worldOf(founders: string[]) {
  const place = followingWorld(1, { founders });
  onTestFinished(() => place.world.close());
  return place;
}

it('the last node with data does not take a second ring for its removal', async () => {
  const { world, start, on, settle } = worldOf(['a']);
  for (const id of 'ab') start(id);
  await world.runFor(4_000);
  await settle(on('b').group.propose('only on b'));

  world.crash('a', { disk: 'lost' });
  start('a');
  await world.runFor(6_000);
  expect(on('a').ring.status().nodes).toEqual(['a']);

  // It waits for the majority of its own ring.
  const waiting = new AbortController();
  world.after(4_000, () => waiting.abort('still waiting'));
  await expect(settle(on('b').ring.ready({ signal: waiting.signal }))).rejects.toBe(
    'still waiting',
  );
});

it('a wiped node that was removed says so after a restart, and advises no bootstrap', async () => {
  const { world, start, on, settle } = worldOf(['a', 'b', 'c']);
  for (const id of 'abc') start(id);
  await world.runFor(3_000);
  const program = { options: { bootstrap: false } };
  world.crash('c', { disk: 'lost' });
  start('c', program);
  await settle(on('a').ring.remove('c'));

  start('c', program);
  await world.runFor(12_000);
  expect(on('c').ring.status().raft.problem).toMatch(/was removed.*empty all its directories/);
  expect(on('c').group.status().problem).toContain("waiting for the ring to admit 'c'");
});

it('a new group says that it waits for its ring', async () => {
  const { world, start, on } = worldOf(['a', 'b']);
  start('a', { options: { members: ['a'] } });
  await world.runFor(12_000);
  expect(on('a').group.status().problem).toContain('waits for its ring');
});

it('a wiped node that keeps running does not hold up a new leader', async () => {
  const { world, start, on, settle } = worldOf(['a', 'b', 'c']);
  const program = { groups: ['applied' as const] };
  for (const id of 'abc') start(id, program);
  await world.runFor(3_000);
  await settle(on('a').group.propose('before'));
  world.crash('a', { disk: 'lost' });
  for (const id of 'abc') start(id, program);
  await world.runFor(100);

  const startedMs = world.now;
  await settle(on('b').group.propose('after'));
  await settle(on('b').ring.remove('a'));
  expect(world.now - startedMs).toBeLessThan(5_000);
});
