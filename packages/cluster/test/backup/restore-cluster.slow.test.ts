/** A whole backup becomes a new cluster, by one command or by the calls of a program. */
import { execFile } from 'node:child_process';
import { createReadStream, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { promisify } from 'node:util';
import { reservePorts } from '@ds/internal/reserve-ports';
import { saga } from '@ds/saga';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { backupStores, restoreStores } from '../../src/admin.ts';
import { openCluster, restoreCluster } from '../../src/index.ts';
import { memberFileSystem } from '../../src/member/files/member-file-system.ts';
import { restoreOrResume } from '../../src/operator/backup/resume-restore.ts';
import { openQueue, openSagas, openTopic } from '../../src/services.ts';

const root = mkdtempSync(join(tmpdir(), 'ds-restore-'));
const [file, keyFile] = [join(root, 'shop.backup'), join(root, 'key')];
const encryptionKey = 'k'.repeat(32);
const COMMAND = [
  '--conditions=@ds/source',
  `--import=${new URL('../../../../scripts/testing/register-typescript.mjs', import.meta.url)}`,
  join(import.meta.dirname, '../../src/bin.ts'),
];
const ORDERS = ['orders', { topology: 'raft' }, { encoding: 'json' }] as const;
const open = (directory: string) => openCluster({ name: 'shop', directory, onProblem() {} });

afterAll(() => rmSync(root, { recursive: true, force: true }));

beforeAll(async () => {
  await using cluster = await open(join(root, 'live'));
  const [orders, mails] = [await cluster.store(...ORDERS), await openQueue(cluster, 'mails')];
  await cluster.put('colour', 'green');
  await orders.transaction(async (tx) => {
    await tx.put('7', 'paid');
    await mails.add('7', { transaction: tx });
  });
  const clicks = await openTopic(cluster, 'clicks', { partitions: 4 });
  await clicks.publish([{ value: 1 }, { value: 2 }]);
  const greet = saga<number>('greet').pivot('say', { run: () => {} });
  await (await (await openSagas(cluster, [greet])).start(greet, 'one', 1)).result();
  await writeFile(file, backupStores(cluster, { compress: true, encryptionKey }));
  writeFileSync(keyFile, `${encryptionKey}\n`);
}, 60_000);

it('one command restores the keys, the stores and the work', { timeout: 120_000 }, async () => {
  const directory = join(root, 'by-command');
  const env = { ...process.env, DS_CLUSTER_NAME: 'shop', DS_CLUSTER_DIRECTORY: directory };
  const args = [...COMMAND, 'restore-cluster', file, '--key-file', keyFile, '--json'];
  const { stdout } = await promisify(execFile)(process.execPath, args, { env });
  expect(JSON.parse(stdout)).toMatchObject({
    stores: [{ name: 'orders', records: 1 }],
    queues: [{ name: 'mails', waiting: 1 }],
    topics: [{ name: 'clicks', messages: 2 }],
    sagas: { ready: 0, ended: 1 },
  });
  await using cluster = await open(directory);
  expect(await cluster.get('colour')).toBe('green');
  expect((await (await cluster.store(...ORDERS)).get('7'))?.value).toBe('paid');
});

it('an interrupted command asks for no empty directories, nor to be repeated if no store is left', async () => {
  const stateOnly = join(root, 'state.backup');
  {
    await using cluster = await open(join(root, 'without-stores'));
    await writeFile(stateOnly, backupStores(cluster));
  }
  const ports = await reservePorts(2);
  const members = { a: `ws://127.0.0.1:${ports[0]}`, b: `ws://127.0.0.1:${ports[1]}` };
  const [config, directory] = [join(root, 'member.json'), join(root, 'interrupted')];
  const settings = { name: 'shop', self: 'a', directory, members, key: encryptionKey };
  writeFileSync(config, JSON.stringify(settings));
  const args = [...COMMAND, 'restore-cluster', stateOnly, '--config', config];
  const running = promisify(execFile)(process.execPath, args);
  running.child.stderr!.on('data', (text) => {
    if (String(text).includes('waiting for a majority of a, b')) running.child.kill('SIGINT');
  });
  const { stderr } = await running.catch((error) => error);
  expect(stderr).toContain('The whole backup is restored. Start this member');
  expect(stderr).not.toContain('empty');
  expect(running.child.exitCode).not.toBe(0);
}, 120_000);

it('restoreCluster takes the full backup, and creates nothing without its key', async () => {
  const options = { file, name: 'shop', directory: join(root, 'by-program') };
  await expect(restoreCluster(options)).rejects.toThrow('is encrypted');
  expect(existsSync(options.directory)).toBe(false);
  await restoreCluster({ ...options, encryptionKey });
  await using cluster = await open(options.directory);
  expect((await (await openQueue(cluster, 'mails')).counts()).waiting).toBe(1);
});

it('an incomplete directory is written again, but not while its restore runs', async () => {
  const directory = join(root, 'incomplete');
  const options = { file, name: 'shop', directory, encryptionKey };
  const restore = (read: () => AsyncIterable<Uint8Array>) =>
    restoreOrResume(read, memberFileSystem(directory), options);
  const whole = () => createReadStream(file);
  const stalled = new PassThrough();
  const readings = [whole(), stalled];
  const first = restore(() => readings.shift()!);
  await vi.waitFor(() => expect(readings).toEqual([]), 60_000);

  await expect(restore(whole)).rejects.toMatchObject({ code: 'STORAGE_LOCKED' });
  stalled.end();
  await expect(first).rejects.toMatchObject({ code: 'CLUSTER_INVALID_BACKUP' });
  await restore(whole);
  await using cluster = await open(directory);
  expect(await cluster.get('colour')).toBe('green');
  await restoreStores(cluster, { read: whole, encryptionKey });
  await expect(restore(whole)).rejects.toThrow('already holds member data');
});

it('a restored host never serves alone among several members', async () => {
  const ports = await reservePorts(2);
  const members = { a: `ws://127.0.0.1:${ports[0]}`, b: `ws://127.0.0.1:${ports[1]}` };
  const place = { name: 'shop', directory: join(root, 'alone') };
  const restore = (more: object) => restoreCluster({ ...place, file, encryptionKey, ...more });
  await expect(restore({ self: 'a' })).rejects.toThrow('self requires members');
  await restore({});
  const opening = openCluster({ ...place, self: 'a', members, key: encryptionKey, onProblem() {} });
  await expect(opening).rejects.toThrow('was restored for the members a, but is opened with a, b');
});

it('a cluster that has shrunk to one member keeps serving, also if the removed host is reused', async () => {
  const ports = await reservePorts(2);
  const members = { a: `ws://127.0.0.1:${ports[0]}`, b: `ws://127.0.0.1:${ports[1]}` };
  const common = { name: 'shop', bootstrap: true, members, key: encryptionKey, onProblem() {} };
  const start = (self: string) =>
    openCluster({ ...common, self, directory: join(root, `shrunk-${self}`) });
  {
    await using a = await start('a');
    await using b = await start('b');
    await b.put('colour', 'red');
    await a.remove('b');
  }

  await using other = await openCluster({
    ...common,
    self: 'b',
    members: { b: members.b },
    directory: join(root, 'reused'),
  });
  await other.put('colour', 'blue');
  await using a = await start('a');
  await vi.waitFor(() => expect(a.status().problem).toContain('another cluster'), 60_000);
  expect([await a.get('colour'), await other.get('colour')]).toEqual(['red', 'blue']);
}, 120_000);
