/** The package managers that docs/install.md names, each as the `PATH` on which a user has it. */
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { ROOT, readJson, SCRATCH } from '../../setup/workspace.mjs';
import { attempt, run, write } from './project.ts';

const PINNED_PNPM: string = readJson(join(ROOT, 'package.json')).packageManager;

/** What each needs from the registry. Node 26 comes with npm 11. */
const PACKAGES = {
  'npm 11': ['npm@11.21.3'],
  'npm 12': ['npm@12.2.3'],
  'pnpm 10': ['pnpm@10.34.11'],
  'pnpm 12': [PINNED_PNPM],
} as const;

export type Manager = keyof typeof PACKAGES;

export const MANAGERS = Object.keys(PACKAGES) as Manager[];

/** Runs a line of the manual in a shell that has this package manager, whatever its exit code. */
export async function attemptWith(
  manager: Manager,
  cwd: string,
  line: string,
): ReturnType<typeof attempt> {
  const path = (await install(manager)) + delimiter + process.env.PATH;
  return attempt(cwd, 'env', `PATH=${path}`, 'sh', '-c', line);
}

/** Returns the folder of its commands. They are installed on demand, and kept for later runs. */
async function install(manager: Manager): Promise<string> {
  const home = join(SCRATCH, 'package-managers', PACKAGES[manager].join('+'));
  if (!existsSync(join(home, 'installed'))) {
    // pnpm 12 fetches its platform's program in an install script.
    const allowScripts = { pnpm: true };
    write(home, 'package.json', JSON.stringify({ allowScripts }));
    await run(home, 'npm', 'install', ...PACKAGES[manager]);
    write(home, 'installed', '');
  }
  return join(home, 'node_modules/.bin');
}
