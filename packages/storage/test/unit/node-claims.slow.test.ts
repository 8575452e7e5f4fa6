/** The claims of real processes go when those have ended, and stay while they live. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeFileSystem } from '@ds/storage/node';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { compile } from './compiled.ts';
import { container, hasContainers } from './containers.ts';

const compiled = compile();
afterAll(() => compiled.dispose());

/** Its path is too long for a socket's. */
function newDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), `ds-claims-${'long-'.repeat(20)}`));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

const claimsIn = (directory: string) =>
  readdirSync(directory).filter((name) => name.startsWith('reader-'));

/** Starts a process that holds a claim until its input ends, and never releases it. */
async function startReader(directory: string, prefix: readonly string[] = [], hasFlock = true) {
  const code = `
    const { nodeFileSystem } = await import(${JSON.stringify(compiled.node)});
    if (${!hasFlock}) process.env.PATH = '/nowhere';
    nodeFileSystem().claim(${JSON.stringify(join(directory, 'reader-'))});
    process.stdin.resume().on('data', () => process.exit(137));
    console.log('claimed');`;
  const [program, ...args] = [...prefix, process.execPath, '--input-type=module', '-e', code];
  const child = spawn(program!, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  await once(child.stdout, 'data');
  return child;
}

/** Without input the reader runs out of work. With some, it exits abruptly. */
async function end(reader: ChildProcess, input = ''): Promise<void> {
  reader.stdin!.end(input);
  await once(reader, 'exit');
}

it('one sweep removes all ended readers, however many others live', async () => {
  const directory = newDirectory();
  const prefix = join(directory, 'reader-');
  const living = Array.from({ length: 12 }, () => nodeFileSystem().claim!(prefix));
  const ended = await Promise.all([1, 2, 3, 4].map(() => startReader(directory)));
  await Promise.all(ended.map((reader) => end(reader)));

  expect(nodeFileSystem().claims!(prefix).length).toBe(12);
  for (const claim of living) claim.release();
  expect(claimsIn(directory)).toEqual([]);
});

it.skipIf(!hasContainers).each([
  ['with flock', true],
  ['without flock', false],
])('readers in containers %s keep their claims only while they live', async (_, hasFlock) => {
  const directory = newDirectory();
  const start = () => startReader(directory, container({ directory }), hasFlock);
  const [living, finished, crashed] = await Promise.all([start(), start(), start()]);
  await Promise.all([end(finished), end(crashed, 'crash')]);

  const fileSystem = nodeFileSystem();
  const prefix = join(directory, 'reader-');
  fileSystem.claim!(prefix).release();
  const waitForClaims = (count: number) =>
    vi.waitFor(() => expect(fileSystem.claims!(prefix).length).toBe(count), { timeout: 30_000 });
  await waitForClaims(1);
  expect(claimsIn(directory).length).toBe(hasFlock ? 1 : 2);

  await end(living, 'crash');
  await waitForClaims(0);
  expect(claimsIn(directory)).toEqual([]);
});

it('under the permission model, a sync is refused with that cause', () => {
  const code = `
    const { nodeFileSystem } = await import(${JSON.stringify(compiled.node)});
    await nodeFileSystem().syncDirectory(${JSON.stringify(newDirectory())})
      .catch((error) => console.log(error.code, error.message));`;
  const flags = ['--permission', '--allow-fs-read=*', '--allow-fs-write=*', '--input-type=module'];
  const { stdout } = spawnSync(process.execPath, [...flags, '-e', code], { encoding: 'utf8' });
  expect(stdout).toMatch(/^STORAGE_UNSUPPORTED .* run without --permission/);
});
