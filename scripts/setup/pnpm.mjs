// pnpm in the version that package.json pins, by way of npx: a newcomer has only npm, and corepack
// fails on signatures it no longer knows. Once npm has it, it is not looked up again.
import { existsSync, readdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { capture } from './child.mjs';
import { ROOT, readJson } from './workspace.mjs';

/**
 * @param {string[]} args
 * @param {{ cwd?: string, onText?: (text: string) => void }} [options]
 */
export function pnpm(args, options) {
  return capture(...pnpmCommand(args), {
    ...options,
    env: {
      // By default pnpm reports a dead network only after more than a minute.
      npm_config_fetch_retry_mintimeout: '1000',
      npm_config_fetch_retry_maxtimeout: '5000',
    },
  });
}

/**
 * Like {@link pnpm}, for a command that needs no registry. It skips npx if that has installed pnpm
 * already, because npx first reads the manifest of every installed dependency, which takes seconds.
 * @param {string[]} args
 * @param {{ cwd?: string, onText?: (text: string) => void }} [options]
 */
export function offlinePnpm(args, options) {
  const modules = modulesWithPnpm();
  if (modules === undefined) return pnpm(args, options);
  const env = {
    PATH: join(modules, '.bin') + delimiter + process.env.PATH,
  };
  return capture(join(modules, '.bin/pnpm'), args, { ...options, env });
}

/** @returns {string | undefined} the `node_modules` in the cache of npx that has the pinned pnpm */
function modulesWithPnpm() {
  // `npm run` sets this variable. On Windows, `.bin` has shell scripts instead of links.
  const { npm_config_cache: cache } = process.env;
  if (!cache || process.platform === 'win32' || !existsSync(join(cache, '_npx'))) return undefined;
  const { packageManager } = readJson(join(ROOT, 'package.json'));
  return readdirSync(join(cache, '_npx'))
    .map((name) => join(cache, '_npx', name, 'node_modules'))
    .find((modules) => {
      const manifest = join(modules, 'pnpm/package.json');
      const isInstalled = existsSync(join(modules, '.bin/pnpm')) && existsSync(manifest);
      return isInstalled && `pnpm@${readJson(manifest).version}` === packageManager;
    });
}

/**
 * @param {string[]} args
 * @returns {[command: string, args: string[]]}
 */
export function pnpmCommand(args) {
  const { packageManager } = readJson(join(ROOT, 'package.json'));
  return ['npx', ['--yes', '--prefer-offline', packageManager, ...args]];
}
