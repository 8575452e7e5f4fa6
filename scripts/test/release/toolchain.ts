/** A project with the built packages and the tools that users load them with. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { pnpmCommand } from '../../setup/pnpm.mjs';
import { publicPackages, SCRATCH } from '../../setup/workspace.mjs';
import { attempt, write } from './project.ts';

/** The tools are too large for every install of the workspace, so they are cached here. */
const HOME = join(SCRATCH, 'toolchain');
/** Without the lockfile, resolving the versions would take most of the install. */
const INPUTS = ['package.json', 'pnpm-lock.yaml'];

/** Resolves with the reason if the tools cannot be installed. */
export async function installTools(): Promise<string | undefined> {
  const read = (name: string) => readFileSync(join(import.meta.dirname, 'tools', name), 'utf8');
  const stamp = INPUTS.map(read).join('');
  const done = join(HOME, 'installed');
  if (existsSync(done) && readFileSync(done, 'utf8') === stamp) return undefined;
  rmSync(HOME, { recursive: true, force: true });
  for (const name of INPUTS) write(HOME, name, read(name));
  const [command, args] = pnpmCommand([
    ...['install', '--frozen-lockfile', '--ignore-workspace', '--ignore-scripts'],
    // The flat layout of npm.
    ...['--config.node-linker=hoisted', '--loglevel=error'],
  ]);
  const { code, output } = await attempt(HOME, command, ...args);
  if (code !== 0) return output.trim().split('\n')[0];
  write(HOME, 'installed', stamp);
  return undefined;
}

export function tool(path: string): string {
  return join(HOME, 'node_modules', path);
}

/**
 * Creates a folder from which both the tools and the packages resolve. The packages are copied,
 * because tools treat linked ones as the project's own sources.
 */
export function createWorkspace(): string {
  const workspace = mkdtempSync(join(HOME, 'run-'));
  for (const { dir, manifest } of publicPackages()) {
    const target = join(workspace, 'node_modules', manifest.name);
    for (const name of ['package.json', 'dist']) {
      cpSync(join(dir, name), join(target, name), { recursive: true });
    }
    for (const name of Object.keys(manifest.dependencies ?? {})) {
      if (name.startsWith('@ds/')) continue;
      const link = join(target, 'node_modules', name);
      mkdirSync(dirname(link), { recursive: true });
      symlinkSync(realpathSync(join(dir, 'node_modules', name)), link, 'junction');
    }
  }
  return workspace;
}

export function removeWorkspace(workspace: string): void {
  rmSync(workspace, { recursive: true, force: true, maxRetries: 5 });
}

/** Starts a Node program, which runs until `stop` or the test's end. Returns a reader of its output. */
export function start(
  cwd: string,
  args: string[],
  variables: object = {},
): (() => string) & { stop(): Promise<void> } {
  // Tools change their behaviour with many variables, so none is inherited that they do not need.
  const { PATH, SystemRoot } = process.env;
  const env = { PATH, SystemRoot, HOME: cwd, NEXT_TELEMETRY_DISABLED: '1', ...variables };
  const child = spawn(process.execPath, args, { cwd, env });
  const exited = once(child, 'exit');
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk) => (output += chunk));
  const stop = async (): Promise<void> => {
    child.kill();
    await exited;
  };
  onTestFinished(stop);
  return Object.assign(() => output, { stop });
}
