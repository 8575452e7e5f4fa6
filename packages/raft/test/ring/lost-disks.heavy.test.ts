/** A ring after disks were lost: what it tells the operator, where wrong advice could cost the data. */
import type { FileSystem } from '@ds/storage';
import { expect, it, onTestFinished } from 'vitest';
import { runOn } from '../simulation/backup-scenario.ts';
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
  expect(on('c').ring.status().raft.problem).toMatch(/was removed.*Retire a node/);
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

it('a new group does not wait for a node that its ring lists as down', async () => {
  const { world, start, on, settle, until } = worldOf(['a', 'b', 'c']);
  for (const id of 'abc') start(id, { groups: [] });
  await world.runFor(3_000);
  world.crash('c');
  await until(() => on('a').ring.status().down.includes('c'));

  for (const id of 'ab') start(id, { options: { members: ['a', 'b'] } });
  await world.runFor(100);
  const startedMs = world.now;
  await settle(on('a').group.propose('first'));
  expect(world.now - startedMs).toBeLessThan(5_000);
});

it('a removed node whose disk hangs ends its close', async () => {
  const { world, start, on, settle } = worldOf(['a', 'b', 'c']);
  for (const id of 'abc') start(id, { groups: [] });
  await world.runFor(3_000);
  const [sick, healthy] = [...'abc'].filter((id) => on(id).ring.status().raft.role !== 'leader');
  world.node(sick!).disk.configure({ slowdown: 1e9 });
  await settle(on(healthy!).ring.remove(sick!));
  await expect(settle(on(sick!).ring.close())).rejects.toThrow('the disk has not responded');
  world.crash(sick!);
});

it('a recorded removal holds on a node that is cut off, and goes if the ring lists the node', async () => {
  const { world, start, on, settle } = worldOf(['a', 'b', 'c']);
  for (const id of 'abc') start(id);
  await world.runFor(3_000);
  const onDisk = <T>(use: (fileSystem: FileSystem) => T) =>
    runOn(world, 'c', ({ fileSystem }) => use(fileSystem));
  // As on a node that was removed, and has joined again under a release that ignores the marker.
  await onDisk((fileSystem) => {
    fileSystem.open('ring/removed', { mode: 'create' }).close();
    return fileSystem.syncDirectory('ring');
  });

  world.partition([['a', 'b'], ['c']]);
  start('c');
  await world.runFor(100);
  await expect(settle(on('c').ring.ready())).rejects.toThrow('was removed');

  world.heal();
  start('c');
  await world.runFor(100);
  await settle(on('c').ring.ready());
  await world.runFor(5_000);
  await settle(on('c').group.readIndex());
  expect(await onDisk((fileSystem) => fileSystem.list('ring'))).not.toContain('removed');
});
