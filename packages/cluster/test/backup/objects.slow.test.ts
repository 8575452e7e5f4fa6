/** Object stores in backups and restores, on members in memory. */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stallFreeClock as clock } from '@ds/internal/stall-free-clock';
import { listAll } from '@ds/objects/internal';
import type { FileSystem } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it, onTestFinished, vi } from 'vitest';
import { backupStores, createAdminHandler, restoreStores, verifyBackup } from '../../src/admin.ts';
import { openMember } from '../../src/api/embedded/open-member.ts';
import type { MemberHandle } from '../../src/index.ts';
import { reportOf } from '../../src/operator/admin/health.ts';
import { MemberObjectsTarget } from '../../src/operator/backup/restore-objects-target.ts';
import { MemberRestoreTarget } from '../../src/operator/backup/restore-stores-target.ts';
import { createProgram } from '../../src/operator/cli/program.ts';
import { readSections } from '../../src/stores/backup-source/backup-format.ts';
import { collect } from './contents.ts';

const TOKEN = 't'.repeat(32);
const MIB = 2 ** 20;
const LARGE = Buffer.alloc(3 * MIB + 5, 'a period that no piece size divides');

async function open(
  members = ['a'],
  diskOf: () => FileSystem = () => new MemoryFileSystem(),
  started = members,
): Promise<[MemberHandle, ...MemberHandle[]]> {
  const network = new MemoryNetwork();
  const start = async (self: string): Promise<MemberHandle> => {
    const member = await openMember({
      bootstrap: true,
      name: 'test',
      self,
      members,
      directory: 'data',
      clock,
      transport: network.join(self),
      fileSystem: diskOf(),
      onProblem() {},
    });
    onTestFinished(() => member.close());
    return member;
  };
  return (await Promise.all(started.map(start))) as [MemberHandle, ...MemberHandle[]];
}

async function fill(member: MemberHandle): Promise<void> {
  const files = await member.objects('files', { replicas: 2 });
  await files.put('\ufeffempty', '', { annotation: 'a checksum' });
  await files.put('large', LARGE, { contentType: 'video/mp4', metadata: { owner: 'ada' } });
  await Promise.all(Array.from({ length: 20 }, (_, i) => files.put(`small/é${i}`, `text ${i}`)));
}

/** A version is the digest of the content, which each put has computed. */
async function contentsOf(member: MemberHandle, name = 'files'): Promise<unknown[]> {
  const store = await member.objects(name);
  const contents: unknown[] = [];
  for await (const { key } of listAll(store)) {
    const { version, contentType, metadata, annotation, bytes } = (await store.get(key))!;
    contents.push([key, version, contentType, metadata, annotation, (await bytes()).length]);
  }
  return contents;
}

it.each(['running', 'restarted'])(
  'a %s survivor backs up the objects that it has',
  async (state) => {
    const disks = [0, 1, 2].map(() => new MemoryFileSystem());
    const unused = [...disks];
    const members = await open(['a', 'b', 'c'], () => unused.shift()!);
    let [survivor] = members;
    await fill(survivor);
    const all = await contentsOf(survivor);
    const files = await survivor.objects('files');
    const held: unknown[] = [];
    for (const object of all as [string][]) {
      const chunks = (await files.locate(object[0]))!;
      if (chunks.every(({ nodes }) => nodes.includes('a'))) held.push(object);
    }
    for (const member of members.slice(state === 'running' ? 1 : 0)) await member.close();
    if (state === 'restarted') [survivor] = await open(['a', 'b', 'c'], () => disks[0]!, ['a']);

    const backup = await collect(backupStores(survivor, { allowStale: true }));
    const [summary] = (await verifyBackup(backup)).objectStores!;
    expect(summary!.warnings[0]).toContain('without a quorum');
    expect(summary!.warnings).toHaveLength(1 + all.length - held.length);
    const [target] = await open();
    await restoreStores(target, { read: () => backup });
    expect(await contentsOf(target)).toEqual(held);
  },
);

async function serve(member: MemberHandle): Promise<string> {
  const handler = createAdminHandler(member, { token: TOKEN });
  const server = createServer(handler).listen(0, '127.0.0.1');
  onTestFinished(() => {
    handler.close();
    server.close().closeAllConnections();
  });
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Runs `ds-cluster`, and returns what it printed. */
async function command(member: MemberHandle, ...words: string[]): Promise<string> {
  const endpoint = await serve(member);
  let output = '';
  vi.stubEnv('DS_CLUSTER_ADMIN_TOKEN', TOKEN);
  // A command leaves its signal handlers to the end of its process.
  const spies = [
    vi.spyOn(process, 'once').mockReturnThis(),
    ...[process.stdout, process.stderr].map((stream) =>
      vi.spyOn(stream, 'write').mockImplementation((chunk, written) => {
        output += chunk;
        (written as unknown as (() => void) | undefined)?.();
        return true;
      }),
    ),
  ];
  try {
    await createProgram().parseAsync(['-y', '-e', endpoint, ...words], { from: 'user' });
    return output;
  } finally {
    vi.unstubAllEnvs();
    for (const spy of spies) spy.mockRestore();
  }
}

it('ds-cluster restores object stores into another cluster', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'ds-objects-backup-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'monday.backup');
  const [[old], [a, b]] = await Promise.all([open(), open(['a', 'b', 'c'])]);
  await fill(old);
  await old.objects('unused');
  await (await old.store('files', { topology: 'single' })).put('key', 'value');

  expect(await command(old, 'backup', file)).toMatch(/files +objects +22 /);
  expect(await command(a, 'restore', file)).toMatch(/files +objects +22 .*unused +objects +0 /s);
  expect(await contentsOf(b!)).toEqual(await contentsOf(old));
  const files = await b!.objects('files', { replicas: 2 });
  expect(LARGE.equals(await (await files.get('large'))!.bytes())).toBe(true);
  expect(await (await b!.store('files')).get('key')).toBeDefined();
  expect(await command(old, 'backup', file, '--no-objects')).not.toMatch(/objects|warning/);
});

it('a backup over HTTP includes the object stores by default', async () => {
  const [member] = await open();
  await member.objects('files');
  const request = { method: 'POST', headers: { authorization: `Bearer ${TOKEN}` } };
  const response = await fetch(`${await serve(member)}/admin/v1/backup`, request);
  const { objectStores } = await verifyBackup([Buffer.from(await response.arrayBuffer())]);
  expect(objectStores).toMatchObject([{ name: 'files' }]);
});

it('a restore that does not fit an object store changes nothing', async () => {
  const [member] = await open();
  const files = await member.objects('files');
  await files.put('k'.repeat(1000), 'content');
  await member.store('keys', { topology: 'single' });
  const backup = await collect(backupStores(member, { stores: ['files', 'keys'] }));
  const restoreAs = (name: string) =>
    restoreStores(member, { read: () => backup, rename: { files: name, keys: 'new' } });
  await expect(restoreAs('files')).rejects.toThrow('it has objects');
  await expect(restoreAs('Upper')).rejects.toThrow('lower-case');
  await expect(restoreAs('n'.repeat(48))).rejects.toThrow('a key has 1000 bytes');
  expect(await member.stores.list()).toHaveLength(1);
  expect((await restoreAs('copy')).objectStores).toEqual([
    { name: 'copy', replicas: 3, objects: 1 },
  ]);
});

it('a dropped store is restored beside object stores that are in use', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'ds-objects-backup-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'monday.backup');
  const [member] = await open();
  const openOrders = () => member.store('orders', { topology: 'single' });
  await (await openOrders()).put('key', 'value');
  // One object store has the name of the store, and the other has its own.
  const [invoices, photos] = await Promise.all([
    member.objects('orders'),
    member.objects('photos'),
  ]);
  await Promise.all([invoices.put('old', '1'), photos.put('old', '2')]);
  const backup = await collect(backupStores(member));
  await command(member, 'backup', file);
  await Promise.all([photos.put('new', '3'), photos.delete('old')]);
  const before = await contentsOf(member, 'photos');
  const restore = async (options: object) => {
    await openOrders();
    await member.stores.drop('orders');
    return restoreStores(member, { read: () => backup, ...options });
  };

  expect((await restore({})).skippedObjectStores).toEqual(['orders', 'photos']);
  expect(await (await openOrders()).get('key')).toBeDefined();
  expect((await restore({ stores: ['orders'] })).skippedObjectStores).toEqual(['orders']);
  await expect(restore({ objects: true })).rejects.toThrow('it has objects');
  await expect(restore({ stores: ['orders', 'photos'] })).rejects.toThrow('it has objects');
  expect(await command(member, 'restore', file)).toContain('photos: it has objects, and was left');
  expect(await (await openOrders()).get('key')).toBeDefined();
  expect(await contentsOf(member, 'photos')).toEqual(before);
});

it('ds-cluster restore names its backup in each step, and says which replica it waits for', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'ds-objects-backup-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'monday.backup');
  const [[old], [member]] = await Promise.all([open(), open()]);
  for (const name of ['carts', 'orders']) await old.store(name, { topology: 'single' });
  await command(old, 'backup', file);
  const finish = vi.spyOn(MemberRestoreTarget.prototype, 'finish');
  onTestFinished(() => finish.mockRestore());
  finish.mockImplementation(async (_digest, store, _records, onWait) => onWait!(`${store} waits`));

  expect(await command(member, 'restore', file)).toContain('warning: orders waits');
  const { digest } = await verifyBackup([readFileSync(file)]);
  expect(finish.mock.calls.map(([given]) => given)).toEqual([digest, digest]);
});

it('an interrupted restore is reported, and continues when it is repeated', async () => {
  const [[old], [member]] = await Promise.all([open(), open()]);
  await fill(old);
  const backup = await collect(backupStores(old));
  const stop = new AbortController();
  const onProgress = ({ phase, bytes }: { phase: string; bytes: number }): void => {
    if (phase === 'writing' && bytes > MIB) stop.abort(new Error('stopped'));
  };
  const options = { read: () => backup, onProgress, signal: stop.signal };
  await expect(restoreStores(member, options)).rejects.toThrow('stopped');
  const problems = async () =>
    (await reportOf(member, clock, new AbortController().signal)).problems;
  expect(await problems()).toContainEqual(expect.stringContaining('files: programs wait for it'));
  await expect(collect(backupStores(member))).rejects.toThrow('not restored yet');

  await restoreStores(member, { read: () => backup });
  expect(await contentsOf(member)).toEqual(await contentsOf(old));
  expect((await problems()).join()).not.toContain('restore');
});

it('a repeated page has no effect, and one after a gap is refused', async () => {
  const [[old], [member]] = await Promise.all([open(), open()]);
  await fill(old);
  const pages = [];
  for await (const section of readSections(backupStores(old))) {
    if (section.type === 'object-page') pages.push(section.pieces);
  }
  const target = new MemberObjectsTarget(member, undefined);
  await target.begin('digest', [{ name: 'files', replicas: 1, maxKeyBytes: 9 }]);
  expect(await target.write('digest', 'files', pages[1]!)).toEqual(['large']);
  for (const page of pages.flatMap((each) => [each, each])) {
    expect(await target.write('digest', 'files', page)).toEqual([]);
  }
  await target.finish('digest', 'files');
  expect(await contentsOf(member)).toEqual(await contentsOf(old));
});

it('an object that is corrupt in its middle is named, and the others are restored', async () => {
  const disk = new MemoryFileSystem();
  const [[old], [member]] = await Promise.all([open(['a'], () => disk), open()]);
  await fill(old);
  const root = 'data/objects/files';
  for (const shard of disk.list(root).filter((name) => /^\w\w$/.test(name))) {
    for (const name of disk.list(`${root}/${shard}`)) {
      const file = disk.open(`${root}/${shard}/${name}`, { mode: 'write' });
      if (file.size() > 3 * MIB) file.write(2.5 * MIB, Buffer.from('rot'));
      file.close();
    }
  }
  const backup = await collect(backupStores(old));
  const result = await restoreStores(member, { read: () => backup });
  expect(result.backup.objectStores).toMatchObject([
    { objects: 21, warnings: [expect.stringMatching(/large.*no intact copy/)] },
  ]);
  await (await old.objects('files')).delete('large');
  expect(await contentsOf(member)).toEqual(await contentsOf(old));
});
