/** `ds-raft backup` and `restore` on real files. */
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MemoryFileSystem } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { afterAll, expect, it, vi } from 'vitest';
import { BACKUP_COMMANDS } from '../../src/bin/backup-commands.ts';
import { openRaftMember } from '../../src/index.ts';

const folder = fs.mkdtempSync(join(tmpdir(), 'ds-raft-commands-'));
const path = (name: string): string => join(folder, name);
const golden = (name: string) => new URL(`../golden/backup-${name}`, import.meta.url);
const run = (command: string, ...args: string[]) => BACKUP_COMMANDS.get(command)!(args);
fs.writeFileSync(path('connect.mjs'), 'export default () => globalThis.connectForBackup();');

// The command would leave its handlers of SIGINT and SIGTERM behind.
vi.spyOn(process, 'once').mockReturnThis();

const network = new MemoryNetwork();
const host = { transport: network.join('a'), fileSystem: new MemoryFileSystem() };
const members = await Promise.all(
  Object.entries({ orders: 'orders', stock: 'shop', main: 'raft' }).map(([name, clusterId]) =>
    openRaftMember({
      ...{ ...host, name, clusterId, directory: name, members: ['a'], bootstrap: true },
      ...{ segmentBytes: 2 ** 16, initial: {}, execute() {} },
    }),
  ),
);
await Promise.all(members.map((member) => member.query()));
afterAll(async () => {
  for (const member of members) await member.close();
  fs.rmSync(folder, { recursive: true });
});

function backUp(file: string, name: string[]): Promise<string[]> {
  vi.stubGlobal('connectForBackup', () => ({
    name,
    members: ['a'],
    transport: network.join('job'),
  }));
  return run('backup', file, '--connect', path('connect.mjs'));
}

it.each([
  ['2', ['orders'], 'stock'],
  ['1-named', ['orders', 'main'], 'stock'],
  ['1-object', ['orders'], 'raft'],
])('backup-%s is not replaced by a backup of %j', async (former, names, missing) => {
  const file = path('kept.backup');
  fs.copyFileSync(golden(former), file);
  await expect(backUp(file, names)).rejects.toThrow(`lacks its groups ${missing}.`);
  expect(fs.readFileSync(file)).toEqual(fs.readFileSync(golden(former)));
  expect(fs.readdirSync(folder).filter((name) => name.endsWith('.partial'))).toEqual([]);
});

it.each([
  ['2', ['stock', 'orders']],
  ['1-named', ['orders', 'stock']],
  // The old file has only the group's `clusterId`.
  ['1-object', ['main']],
])('backup-%s is replaced by a backup of %j', async (former, names) => {
  const file = path('replaced.backup');
  fs.copyFileSync(golden(former), file);
  await backUp(file, names);
  const [verified] = await run('verify', file);
  expect(verified!.match(/(?<=object of ')\w+/g)).toEqual(names);
});

it('a backup creates its file, or replaces one that is no backup', async () => {
  fs.writeFileSync(path('empty.backup'), '');
  for (const file of [path('new.backup'), path('empty.backup')]) {
    expect(await backUp(file, ['orders'])).toEqual([expect.stringContaining("of 'orders'")]);
  }
});

it('a restore of several groups needs --group or --without for each', async () => {
  fs.copyFileSync(golden('2'), path('shop.backup'));
  const restore = (...args: string[]) =>
    run('restore', path('shop.backup'), ...args, '--self=a', '--members=a', '--skip-indexes=9');
  const orders = ['--group', `orders=${path('env=prod,1')}`];

  await expect(restore(path('old-script'))).rejects.toThrow('--group NAME=DIRECTORY');
  await expect(restore(...orders)).rejects.toThrow('holds the groups orders, stock');
  await expect(restore(...orders, '--group', 'stock=')).rejects.toThrow('must be NAME=DIRECTORY');
  await expect(restore(...orders, '--without', 'orders')).rejects.toThrow('given twice');
  await expect(restore('--without', 'orders')).rejects.toThrow('at least one --group');
  await expect(restore(path('both'), ...orders)).rejects.toThrow('expected FILE');
  expect(fs.existsSync(path('old-script'))).toBe(false);

  expect(await restore(...orders, '--without', 'stock')).toEqual([
    `${path('env=prod,1')} holds the store of 'orders' up to entry 4, as a new group`,
    'Start a on it.',
  ]);
});
