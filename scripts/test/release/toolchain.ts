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
import { publicPackages, SCRATCH } from '../../setup/workspace.mjs';
import { attempt, write } from './project.ts';

/** Too large for every install of the workspace, so they are cached in `.ds/toolchain`. */
const TOOLS = {
  '@nestjs/cache-manager': '12.0.5',
  '@nestjs/common': '12.6.3',
  '@nestjs/core': '12.6.3',
  '@nestjs/platform-express': '12.6.3',
  '@nestjs/throttler': '6.8.0',
  'cache-manager': '7.2.9',
  esbuild: '0.28.2',
  jest: '30.5.2',
  'jest-environment-jsdom': '30.5.2',
  jsdom: '27.4.0',
  koa: '3.3.0',
  next: '16.5.3',
  pm2: '7.0.4',
  react: '19.3.1',
  'react-dom': '19.3.1',
  'reflect-metadata': '0.2.2',
  rxjs: '7.8.2',
  vite: '8.4.6',
  vitest: '4.1.12',
};
const HOME = join(SCRATCH, 'toolchain');

/** Resolves with the reason if the tools cannot be installed. */
export async function installTools(): Promise<string | undefined> {
  const manifest = JSON.stringify({ private: true, dependencies: TOOLS });
  const done = join(HOME, 'installed.json');
  if (existsSync(done) && readFileSync(done, 'utf8') === manifest) return undefined;
  write(HOME, 'package.json', manifest);
  const { code, output } = await attempt(
    HOME,
    'npm',
    'install',
    '--ignore-scripts',
    '--loglevel=error',
  );
  if (code !== 0) return output.trim().split('\n')[0];
  write(HOME, 'installed.json', manifest);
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

/** Starts a Node program, which is stopped with the test. Returns a reader of its output. */
export function start(cwd: string, args: string[], variables: object = {}): () => string {
  // Tools change their behaviour with many variables, so none is inherited that they do not need.
  const { PATH, SystemRoot } = process.env;
  const env = { PATH, SystemRoot, HOME: cwd, NEXT_TELEMETRY_DISABLED: '1', ...variables };
  const child = spawn(process.execPath, args, { cwd, env });
  const exited = once(child, 'exit');
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk) => (output += chunk));
  onTestFinished(async () => {
    child.kill();
    await exited;
  });
  return () => output;
}
