import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { shellWord, spawnable } from '../setup/npm.mjs';

const home = mkdtempSync(join(tmpdir(), 'ds npm '));
afterAll(() => rmSync(home, { recursive: true }));

function installNpm(name: string): string {
  const folder = join(home, name, 'node_modules/npm/bin');
  mkdirSync(folder, { recursive: true });
  for (const file of ['npm-cli.js', 'npx-cli.js']) writeFileSync(join(folder, file), '');
  return folder;
}

describe('on Windows', () => {
  const [bundled, upgraded] = [installNpm('node'), installNpm('global')];
  const execPath = join(home, 'node/node.exe');
  const args = ['a b', '%PATH%', '"&'];
  const spawned = (command: string, env: NodeJS.ProcessEnv) =>
    spawnable(command, args, { platform: 'win32', env, execPath });

  it('npm and npx run as scripts of Node, so that no shell reads their arguments', () => {
    const env = { npm_execpath: join(upgraded, 'npm-cli.js') };
    expect(spawned('npx', env)).toEqual([execPath, [join(upgraded, 'npx-cli.js'), ...args]]);
    expect(spawned('git', env)).toEqual(['git', args]);
  });

  it("Node's own npm runs if another package manager started the script", () => {
    const env = { npm_execpath: join(home, 'pnpm.cjs') };
    expect(spawned('npm', env)).toEqual([execPath, [join(bundled, 'npm-cli.js'), ...args]]);
  });

  it('a printed path has double quotes where it needs any', () => {
    expect(shellWord('C:\\ds\\a.tgz', 'win32')).toBe('C:\\ds\\a.tgz');
    expect(shellWord('C:\\my ds\\a.tgz', 'win32')).toBe('"C:\\my ds\\a.tgz"');
  });
});
