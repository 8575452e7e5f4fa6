// Starts npm and npx without a shell.
//
// On Windows both are batch files, which only cmd.exe can run, and cmd.exe would interpret `&`, `%`
// and quotes in the arguments. The batch files only pass a script to Node, so that is run directly.
import { existsSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';

/**
 * Returns what to spawn for a command. Only `npm` and `npx` on Windows change.
 * @param {string} command
 * @param {string[]} args
 * @param {Pick<NodeJS.Process, 'platform' | 'env' | 'execPath'>} [host]
 * @returns {[command: string, args: string[]]}
 */
export function spawnable(command, args, { platform, env, execPath } = process) {
  if (platform !== 'win32' || (command !== 'npm' && command !== 'npx')) return [command, args];
  const installations = [dirname(execPath), ...(env.PATH ?? '').split(delimiter)];
  const folders = [
    // The npm that runs this script, unless another package manager does.
    ...(env.npm_execpath ? [dirname(env.npm_execpath)] : []),
    ...installations.map((folder) => join(folder, 'node_modules/npm/bin')),
  ];
  const script = folders.map((folder) => join(folder, `${command}-cli.js`)).find(existsSync);
  // Version managers such as Volta provide an `npm.exe` instead.
  return script === undefined ? [command, args] : [execPath, [script, ...args]];
}

/**
 * Quotes a path for a command that the user will paste into a shell. Double quotes work in both
 * cmd.exe and PowerShell, and a Windows path cannot contain one.
 * @param {string} path
 */
export function shellWord(path, platform = process.platform) {
  if (platform === 'win32') return /^[\w.:\\/-]+$/.test(path) ? path : `"${path}"`;
  return /^[\w@./-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;
}
