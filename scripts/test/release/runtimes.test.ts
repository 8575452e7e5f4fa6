/**
 * Runs the first README example of the packages that use files, sockets and processes under the
 * newest Node, Bun and Deno. The runtimes are installed from npm into `.ds/runtimes` and reused for
 * a week.
 */
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, it } from 'vitest';
import { asEsm, runnableExamples } from '../../checks/example.mjs';
import { publicPackages, ROOT, SCRATCH } from '../../setup/workspace.mjs';
import { attempt, run, TIMEOUT_MS, temporaryDirectory, unavailable, write } from './project.ts';

const PACKAGES = ['transport-ws', 'storage-lsm', 'storage-btree', 'raft'];
/** The arguments before the file, by the name of the npm package and of its program. */
const RUNTIMES = { node: [], bun: [], deno: ['run', '--allow-all', '--no-lock'] };
const FRESH_MS = 7 * 24 * 3_600_000;
const MANIFEST = '{ "private": true, "type": "module" }';
const HOME = join(SCRATCH, 'runtimes');

const project = temporaryDirectory();
let installFailure = 'npm installed no such program';

beforeAll(async () => {
  write(project, 'package.json', MANIFEST);
  mkdirSync(join(project, 'node_modules/@ds'), { recursive: true });
  for (const { dir, manifest } of publicPackages()) {
    symlinkSync(dir, join(project, 'node_modules', manifest.name));
  }
  await installRuntimes();
}, TIMEOUT_MS);

describe.each(Object.entries(RUNTIMES))('under %s', (runtime, args) => {
  it.for(PACKAGES)('the example of @ds/%s runs', { timeout: TIMEOUT_MS }, async (name, context) => {
    if (!existsSync(programOf(runtime))) {
      unavailable(context, `${runtime} cannot be installed: ${installFailure}`);
    }
    const readme = readFileSync(join(ROOT, 'packages', name, 'README.md'), 'utf8');
    const cwd = join(project, name, runtime);
    write(cwd, 'example.mjs', asEsm(runnableExamples(readme)[0]!.code));
    await run(cwd, programOf(runtime), ...args, 'example.mjs');
  });
});

function programOf(runtime: string): string {
  return join(HOME, 'node_modules/.bin', runtime);
}

async function installRuntimes(): Promise<void> {
  const names = Object.keys(RUNTIMES);
  const manifest = join(HOME, 'package.json');
  const isFresh = existsSync(manifest) && Date.now() - statSync(manifest).mtimeMs < FRESH_MS;
  if (isFresh && names.every((name) => existsSync(programOf(name)))) return;
  rmSync(HOME, { recursive: true, force: true });
  write(HOME, 'package.json', MANIFEST);
  const newest = names.map((name) => `${name}@latest`);
  const { code, output } = await attempt(HOME, 'npm', 'install', ...newest, '--loglevel=error');
  if (code !== 0) installFailure = output.trim().split('\n')[0]!;
}
