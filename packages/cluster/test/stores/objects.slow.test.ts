import { stallFreeClock as clock } from '@ds/internal/stall-free-clock';
import type { FileSystem } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it, onTestFinished } from 'vitest';
import { openMember } from '../../src/api/embedded/open-member.ts';
import type { MemberHandle } from '../../src/index.ts';
import { restoreClusterOn } from '../../src/operator/backup/restore-cluster.ts';

/** Returns a function that starts or restarts a member. The first letter of its id is its zone. */
function starter(
  members: string[],
  disks = new Map<string, FileSystem>(),
  onProblem = (_problem: string): void => {},
): (self: string) => Promise<MemberHandle> {
  const network = new MemoryNetwork();
  return async (self) => {
    if (!disks.has(self)) disks.set(self, new MemoryFileSystem());
    const member = await openMember({
      bootstrap: true,
      name: 'test',
      self,
      members,
      zone: self[0],
      directory: 'data',
      clock,
      transport: network.join(self),
      fileSystem: disks.get(self)!,
      onProblem,
    });
    onTestFinished(() => member.close());
    return member;
  };
}

const textOf = async (member: MemberHandle, key: string): Promise<string | undefined> =>
  (await (await member.objects('files')).get(key))?.text();

it('objects survive the leader, on members that never opened their store', async () => {
  const ids = ['a1', 'b1', 'c1'];
  const start = starter(ids);
  const members = await Promise.all(ids.map(start));
  const files = await members[0]!.objects('files');
  await files.put('before', 'one');
  await expect
    .poll(async () => (await files.repair()).underReplicated, { timeout: 60_000 })
    .toBe(0);
  await expect(members[1]!.objects('files', { replicas: 1 })).rejects.toMatchObject({
    code: 'CLUSTER_STORE_CONFLICT',
  });
  await expect(members[0]!.stores.drain('b1')).rejects.toThrow(/need 3 other members/);
  expect((await members[0]!.kv.range()).entries).toEqual([]);

  const leader = members.find(({ self }) => self === members[0]!.status().leader)!;
  const survivor = members.find((member) => member !== leader)!;
  await leader.close();
  await (await survivor.objects('files')).put('after', 'two');
  expect(await textOf(survivor, 'before')).toBe('one');
  expect(await textOf(await start(leader.self), 'after')).toBe('two');
});

it('the only copies on a member move before it is removed', async () => {
  const ids = ['a1', 'b1', 'c1'];
  const [a, , c] = (await Promise.all(ids.map(starter(ids)))) as [
    MemberHandle,
    MemberHandle,
    MemberHandle,
  ];
  const files = await a.objects('files', { replicas: 1 });
  const keys: string[] = [];
  do await files.put(keys[keys.push(`k${keys.length}`) - 1]!, 'content');
  while (!(await files.locate(keys.at(-1)!))![0]!.nodes.includes('c1'));
  await a.remove('c1');
  await c.close();
  for (const key of keys) expect(await (await files.get(key))!.text()).toBe('content');
});

it('a stopped member with the only copy of an object is removed only once that is deleted', async () => {
  const ids = ['a1', 'b1', 'c1'];
  const [a, , c] = (await Promise.all(ids.map(starter(ids)))) as [
    MemberHandle,
    MemberHandle,
    MemberHandle,
  ];
  const [files, copied] = [await a.objects('files', { replicas: 1 }), await a.objects('copied')];
  await copied.put('safe', 'content');
  const keys: string[] = [];
  do await files.put(keys[keys.push(`k${keys.length}`) - 1]!, 'content');
  while (!(await files.locate(keys.at(-1)!))![0]!.nodes.includes('c1'));
  const endangered = keys.pop()!;
  await c.close();

  await expect(a.remove('c1')).rejects.toMatchObject({
    code: 'CLUSTER_UNSAFE_CHANGE',
    message: expect.stringContaining(`only copy of objects in 'files', such as "${endangered}"`),
  });
  expect(a.status().raft.members).toContain('c1');
  await files.delete(endangered);
  await a.remove('c1');
  for (const key of keys) expect(await textOf(a, key)).toBe('content');
  expect(await (await copied.get('safe'))!.text()).toBe('content');
});

it('a single member stores objects, and has them after a restart', async () => {
  const start = starter(['a1']);
  const first = await start('a1');
  const files = await first.objects('files');
  await files.put('k'.repeat(900), 'content');
  await first.close();
  await expect(files.get('k')).rejects.toMatchObject({ code: 'OBJECTS_CLOSED' });
  expect(await textOf(await start('a1'), 'k'.repeat(900))).toBe('content');
});

it('a lost object raises an alert', async () => {
  const [disks, alerts] = [new Map<string, FileSystem>(), [] as string[]];
  const member = await starter(['a1'], disks, (alert) => alerts.push(alert))('a1');
  const files = await member.objects('files');
  await files.put('report', 'content');
  const disk = disks.get('a1')!;
  const root = 'data/objects/files';
  for (const shard of disk.list(root).filter((name) => /^\w\w$/.test(name))) {
    for (const name of disk.list(`${root}/${shard}`)) disk.remove(`${root}/${shard}/${name}`);
  }
  expect((await files.repair()).lost).toEqual(['report']);
  await expect.poll(() => alerts.join(), { timeout: 60_000 }).toMatch(/no intact copy.*report/);
});

it('a restored cluster lists no object whose data it lacks', async () => {
  const old = await starter(['a1'])('a1');
  await (await old.objects('files')).put('key', 'content');
  await old.put('setting', 1);
  const pieces: Uint8Array[] = [];
  for await (const piece of old.backup()) pieces.push(Buffer.from(piece));
  await old.close();

  const fileSystem = new MemoryFileSystem();
  const file = fileSystem.open('backup', { mode: 'create' });
  file.write(0, Buffer.concat(pieces));
  file.close();
  await restoreClusterOn(fileSystem, {
    file: 'backup',
    name: 'test',
    self: 'a1',
    members: ['a1'],
    directory: 'data',
  });
  const restored = await starter(['a1'], new Map([['a1', fileSystem]]))('a1');
  expect(await restored.get('setting')).toBe(1);
  // This gives up the restore of the objects.
  await restored.stores.drop('files');
  const files = await restored.objects('files');
  expect((await files.list()).objects).toEqual([]);
  await files.put('key', 'content', { if: 'absent' });
  expect(await textOf(restored, 'key')).toBe('content');
});
