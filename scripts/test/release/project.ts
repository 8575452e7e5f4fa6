/** Temporary projects outside the repository, and the commands that tests run in them. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, type TestContext } from 'vitest';
import { capture } from '../../setup/child.mjs';
import { ROOT, readJson } from '../../setup/workspace.mjs';

/** Bounds a hung command. Generous, because the machine may be busy. */
export const TIMEOUT_MS = 600_000;

export const PNPM = ['npx', '--yes', readJson(join(ROOT, 'package.json')).packageManager] as const;

const USER_ENVIRONMENT = {
  NODE_OPTIONS: '',
  // A test runner started by pnpm sets this, and `require` would find the repository's modules.
  NODE_PATH: '',
  npm_config_prefer_offline: 'true',
  npm_config_audit: 'false',
  npm_config_fund: 'false',
  npm_config_update_notifier: 'false',
};

/** A directory that is removed after the tests of the calling file. */
export function temporaryDirectory(): string {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'ds-release-')));
  afterAll(() => rmSync(directory, { recursive: true, force: true }), TIMEOUT_MS);
  return directory;
}

/** Returns the path of the file. */
export function write(directory: string, name: string, text: string): string {
  const file = join(directory, name);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
  return file;
}

/** Runs a command whatever its exit code. */
export function attempt(
  cwd: string,
  command: string,
  ...args: string[]
): Promise<{ code: number; output: string; stdout: string }> {
  return capture(command, args, { cwd, env: USER_ENVIRONMENT, timeoutMs: TIMEOUT_MS });
}

/** Runs a command that must exit with 0, and returns its standard output. */
export async function run(cwd: string, command: string, ...args: string[]): Promise<string> {
  const { code, output, stdout } = await attempt(cwd, command, ...args);
  expect(code, `${command} ${args.join(' ')}\n${output}`).toBe(0);
  return stdout;
}

export function node(cwd: string, ...args: string[]): Promise<string> {
  return run(cwd, process.execPath, ...args);
}

/** Skips the test because a program is missing, or fails it in CI. */
export function unavailable(context: TestContext, reason: string): never {
  if (process.env.CI === 'true') throw new Error(`${reason}, and CI=true allows no skip`);
  return context.skip(reason);
}
