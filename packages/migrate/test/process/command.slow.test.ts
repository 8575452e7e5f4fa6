import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { nodeFileSystem } from '@ds/storage/node';
import { build } from 'esbuild';
import { afterAll, beforeAll, expect, test } from 'vitest';
// @boundaries-ignore how tests build programs is decided once, at the root
import program from '../../../../scripts/build/program.ts';
import { acquireOldLock } from '../../src/old-lock.ts';
import { expectedContents, filesOf, GOLDEN, readContents } from '../engine-stores.ts';

const scratch = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'ds-migrate-')));
const fileSystem = nodeFileSystem();
const source = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

beforeAll(async () => {
  await build(program({ bin: source('../../src/bin.ts'), stall: source('stall.ts') }, scratch));
});
afterAll(() => fs.rmSync(scratch, { recursive: true, force: true }));

function dataWith(...names: string[]): string {
  const root = fs.mkdtempSync(join(scratch, 'data with spaces '));
  for (const name of names)
    fs.cpSync(join(GOLDEN, name, 'data'), join(root, name), { recursive: true });
  return root;
}

function run(...args: string[]): { status: number | null; stdout: string; stderr: string } {
  return spawnSync(process.execPath, [join(scratch, 'bin.mjs'), ...args], { encoding: 'utf8' });
}

/** Starts the command, and resolves when it has stalled before renaming a file to `target`. */
async function stalledAt(target: string, root: string): Promise<ChildProcess> {
  const args = ['--import', join(scratch, 'stall.mjs'), join(scratch, 'bin.mjs'), root, '--quiet'];
  const env = { ...process.env, STALL_AT: target };
  const child = spawn(process.execPath, args, { env, stdio: ['ignore', 'pipe', 'inherit'] });
  const [output] = await once(child.stdout, 'data');
  expect(String(output)).toBe('stalled');
  return child;
}

test('converts every store below the directory, with progress, and keeps permissions', async () => {
  const root = dataWith('lsm-killed', 'forest');
  fs.chmodSync(`${root}/forest/tree.data`, 0o600);
  fs.symlinkSync(root, `${root}/loop`);
  expect(run(root, '--dry-run').stdout).toBe(
    `would convert B+tree ${root}/forest\nwould convert LSM tree ${root}/lsm-killed\n`,
  );
  const { status, stdout, stderr } = run(root);
  expect([status, stdout]).toEqual([
    0,
    `converted B+tree ${root}/forest\nconverted LSM tree ${root}/lsm-killed\n`,
  ]);
  expect(stderr).toContain(`verifying LSM tree ${root}/lsm-killed`);
  expect(stderr).toContain(`not searched (symbolic link): ${root}/loop`);
  expect(fs.statSync(`${root}/forest/tree.data`).mode & 0o777).toBe(0o600);
  for (const name of ['lsm-killed', 'forest']) {
    expect(await readContents(name, fileSystem, `${root}/${name}`)).toEqual(expectedContents(name));
  }
  expect(run(root).stdout).toBe(`nothing to convert in ${root}\n`);
});

test.each([
  ['before the commit', '.ds-migrate.json'],
  ['while old and new files are mixed', 'lsm-table'],
])('resumes after kill -9 %s', async (_, target) => {
  const root = dataWith('lsm');
  const child = await stalledAt(`${root}/lsm/${target}`, root);
  try {
    expect(run(root).stderr).toContain(`is in use by process ${child.pid}`);
  } finally {
    child.kill('SIGKILL');
    await once(child, 'exit');
  }
  await expect(readContents('lsm', fileSystem, `${root}/lsm`)).rejects.toThrow('"ds-migrate ');
  expect(run(root).status).toBe(0);
  expect(fs.readdirSync(`${root}/lsm`).filter((name) => !name.startsWith('lsm-'))).toEqual([]);
  expect(await readContents('lsm', fileSystem, `${root}/lsm`)).toEqual(expectedContents('lsm'));
});

test('a store that is locked in the old format is converted only after its release', () => {
  const root = dataWith('btree');
  fs.writeFileSync(`${root}/btree/LOCK`, 'generation 1\n');
  fs.writeFileSync(`${root}/btree/LOCK.1`, '{"held":0,"version":1,"pid":1}\n');
  const lock = acquireOldLock(`${root}/btree/LOCK`);
  const before = filesOf(fileSystem, root);
  const { status, stderr } = run(root);
  expect(status).toBe(1);
  expect(stderr).toContain(`MIGRATE_IN_USE: ${root}/btree is in use by process ${process.pid}`);
  expect(filesOf(fileSystem, root)).toEqual(before);
  lock.release();
  expect(run(root).status).toBe(0);
  expect(fs.readdirSync(`${root}/btree`).filter((name) => name.startsWith('LOCK'))).toEqual([]);
});

test('explains its usage and rejects invalid arguments', () => {
  expect(run('--help')).toMatchObject({ status: 0, stdout: expect.stringContaining('--dry-run') });
  for (const args of [[], [scratch, '--force'], [scratch, '--btree', 'oak']]) {
    expect(run(...args)).toMatchObject({ status: 2, stderr: expect.stringContaining('usage:') });
  }
  const stderr = expect.stringContaining('MIGRATE_NOT_A_DIRECTORY');
  expect(run(`${scratch}/absent`)).toMatchObject({ status: 1, stderr });
  expect(run(`${scratch}/bin.mjs`)).toMatchObject({ status: 1, stderr });
});
