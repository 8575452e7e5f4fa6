/** `bootstrap`, and a restore with `members`, through the public calls and over real sockets. */
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { openCoordinationMachine } from '@ds/raft/coordination';
import { openLsmStore } from '@ds/storage-lsm';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { backupStores, restoreStores } from '../../src/admin.ts';
import { type MemberHandle, openCluster, restoreCluster } from '../../src/index.ts';
import { memberFileSystem } from '../../src/member/files/member-file-system.ts';
import { AUTHORITIES, OBJECTS, RECORDS } from '../../src/stores/keys-and-channels.ts';
import { freeAddress } from '../free-address.ts';

const root = mkdtempSync(join(tmpdir(), 'ds-founding-'));
const file = join(root, 'shop.backup');
const key = 'k'.repeat(32);
const PATIENT = { timeout: 120_000 };
const ORDERS = ['orders', { topology: 'raft' }, { encoding: 'text' }] as const;
const COMMAND = [
  '--conditions=@ds/source',
  `--import=${new URL('../../../../scripts/testing/register-typescript.mjs', import.meta.url)}`,
  join(import.meta.dirname, '../../src/bin.ts'),
];
const backup: Uint8Array[] = [];

afterAll(() => rmSync(root, { recursive: true, force: true }));

beforeAll(async () => {
  await using cluster = await openCluster({ name: 'shop', directory: join(root, 'original') });
  await cluster.put('colour', 'green');
  await (await cluster.store(...ORDERS)).put('7', 'paid');
  await (await cluster.objects('files')).put('invoice', 'paid');
  for await (const chunk of backupStores(cluster)) backup.push(chunk);
  await writeFile(file, backup);
}, 120_000);

async function site(name: string) {
  const members = { a: await freeAddress(), b: await freeAddress(), c: await freeAddress() };
  const identity = (self: string) => ({ name: 'shop', self, directory: join(root, name, self) });
  const open = (self: string, { bootstrap = false, listed = 3 } = {}) =>
    openCluster({
      ...{ ...identity(self), key, bootstrap, onProblem() {} },
      members: Object.fromEntries(Object.entries(members).slice(0, listed)),
    });
  return { members, identity, open };
}

const alertOf = (member: MemberHandle, pattern: RegExp) =>
  vi.waitFor(() => expect(member.status().problem).toMatch(pattern), PATIENT);

it(
  'the first member of a grown cluster founds no second one on an empty disk',
  PATIENT,
  async () => {
    const { identity, open } = await site('grown');
    const first = await open('a', { bootstrap: true, listed: 1 });
    await using b = await open('b', { listed: 2 });
    await first.add('b');
    await using _c = await open('c');
    await first.add('c');
    await first.close();
    rmSync(identity('a').directory, { recursive: true });

    await using a = await open('a', { listed: 1 });
    const holders: string[] = [];
    await b.lock('billing', async () => {
      holders.push('b');
      const lockOfA = Promise.allSettled([a.lock('billing', () => void holders.push('a'))]);
      await alertOf(a, /recorded another disk for 'a'/);
      expect(a.status()).toMatchObject({ isHealthy: false, raft: { lastIndex: 0 } });
      await a.close();
      await lockOfA;
    });
    expect(holders).toEqual(['b']);
  },
);

it('copies that were restored on every host take no write until one is left', PATIENT, async () => {
  const { members, identity, open } = await site('everywhere');
  for (const self of 'abc') await restoreCluster({ ...identity(self), file, members });

  await using a = await open('a');
  let isAcknowledged = false;
  // It waits, or fails if it reaches a rival.
  const early = Promise.allSettled([a.put('early', 'placed').then(() => (isAcknowledged = true))]);
  const others = [await open('b'), await open('c')];
  await alertOf(a, /Empty nothing before/);
  for (const other of others) {
    expect(isAcknowledged).toBe(false);
    await other.close();
    rmSync(identity(other.self).directory, { recursive: true });
  }

  await using b = await open('b');
  await using c = await open('c');
  await early;
  await a.put('order', 'placed');
  for (const member of [a, b, c]) {
    expect([await member.get('colour'), await member.get('order')]).toEqual(['green', 'placed']);
  }
});

it('restore-state holds the stores, which restoreStores then brings back', PATIENT, async () => {
  const { identity, open } = await site('by-command');
  const { directory } = identity('a');
  const env = { ...process.env, DS_CLUSTER_NAME: 'shop', DS_CLUSTER_DIRECTORY: directory };
  const args = [...COMMAND, 'restore-state', file, '--members', 'a,b,c'];
  await promisify(execFile)(process.execPath, args, { env });

  await using a = await open('a');
  expect(a.members().nodes).toEqual(['a', 'b', 'c']);
  await using b = await open('b');
  await using c = await open('c');
  expect(await c.get('colour')).toBe('green');
  expect(await b.stores.list()).toEqual([]);
  const orders = c.store(...ORDERS);
  await restoreStores(b, { read: () => backup });
  expect((await (await orders).get('7'))?.value).toBe('paid');
});

it('the snapshot that the other voters copy lists no store and no object', PATIENT, async () => {
  const { members, identity } = await site('snapshot');
  await restoreCluster({ ...identity('a'), file, members });

  const { directory } = identity('a');
  const fileSystem = memberFileSystem(directory);
  await using store = await openLsmStore({ fileSystem, directory: `${directory}/store` });
  const machine = await openCoordinationMachine({ store });
  expect([...machine.entries()]).not.toEqual([]);
  const keys = [RECORDS, AUTHORITIES, OBJECTS].flatMap((prefix) =>
    Array.from(machine.entries(prefix), ([key]) => Buffer.from(key).toString()),
  );
  expect(keys).toEqual(['sx/held/objects/files', 'sx/held/store/orders']);
  await machine.close();
});

it('a restore with an invalid member creates nothing', PATIENT, async () => {
  const options = (await site('invalid')).identity('a');
  const env = { ...process.env, DS_CLUSTER_NAME: 'shop', DS_CLUSTER_DIRECTORY: options.directory };
  const args = [...COMMAND, 'restore-state', file, '--members', 'a,b,c,'];
  await expect(promisify(execFile)(process.execPath, args, { env })).rejects.toMatchObject({
    code: 2,
    stderr: expect.stringContaining('must be a node id'),
  });

  for (const members of [['a', 'b'.repeat(129)], { a: 'ws://a', '': 'ws://b' }]) {
    await expect(restoreCluster({ ...options, file, members })).rejects.toThrow('members must be');
  }
  expect(existsSync(options.directory)).toBe(false);
});

it('a backup names its own group, also that of a restored cluster', PATIENT, async () => {
  const options = (name: string) => ({ name: 'shop', directory: join(root, name) });
  await restoreCluster({ ...options('once'), file });
  await using once = await openCluster(options('once'));
  await restoreStores(once, { read: () => backup });
  const second = join(root, 'second.backup');
  await writeFile(second, once.backup());

  await restoreCluster({ ...options('twice'), file: second, members: ['a'] });
  const { group } = once.status().raft.configuration;
  expect(readdirSync(options('twice').directory)).toContain(`restored-from-${group}`);
});

it('a restore for other members is refused, before or at the first start', PATIENT, async () => {
  const { identity, open } = await site('mistaken');
  const restore = (members: string[]) => restoreCluster({ ...identity('a'), file, members });
  await expect(restore(['b', 'c'])).rejects.toThrow("members must include 'a', got [b, c]");
  expect(existsSync(identity('a').directory)).toBe(false);

  await restore(['a']);
  await expect(open('a')).rejects.toMatchObject({ code: 'RAFT_WRONG_IDENTITY' });
});

it('a node without members founds itself, unless bootstrap is false', PATIENT, async () => {
  const options = { name: 'shop', directory: join(root, 'single'), onProblem() {} };
  const waiting = await openCluster({ ...options, bootstrap: false });
  expect(waiting.members().nodes).toEqual([]);
  await waiting.close();

  await using founder = await openCluster({ ...options, bootstrap: undefined });
  await founder.put('order', 'placed');
  expect(founder.members().nodes).toEqual(['a']);
});
