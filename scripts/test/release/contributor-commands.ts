/** The commands that a contributor types first, in a clone that is installed but not built. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { toolEnvironment } from '../../setup/child.mjs';
import { members } from '../../setup/workspace.mjs';
import { attempt, PNPM, run, write } from './project.ts';

const TEST = [...PNPM, '--filter', '@ds/resilience', 'test'] as const;
const BUG = 'a bug in retry';

export function testContributorCommands(clone: string): void {
  const folder = join(clone, 'packages/resilience');
  const linkedCommand = join(clone, 'packages/cluster/node_modules/.bin/ds-raft');

  it('installs without building the kit, and links the commands without a warning', async () => {
    const marker = write(clone, 'dist/marker', 'a build removes this file');
    await run(clone, 'npm', 'run', 'prepare');
    const printed = await run(clone, ...PNPM, 'install', '--frozen-lockfile');

    expect(printed).not.toContain('Failed to create bin');
    expect([existsSync(marker), existsSync(linkedCommand)]).toEqual([true, true]);
  });

  // The release tier has built everything already, and turbo does not cache the apps.
  it('plans a build of every member, and builds those of a filter', async () => {
    const plan = await run(clone, 'npm', 'run', 'build', '--silent', '--', '--dry=json');
    const planned = JSON.parse(plan.slice(plan.indexOf('{'))).packages;
    for (const { manifest } of [...members('packages'), ...members('apps')]) {
      expect(planned).toContain(manifest.name);
    }

    await run(clone, ...PNPM, 'build', '--filter=@ds/raft');
    expect((await attempt(clone, linkedCommand)).output).toContain('inspect DIRECTORY');
  });

  it('runs only the test files that match a word', async () => {
    const files = filesIn(await run(clone, ...TEST, 'retry', '--reporter=verbose'));
    expect(files).toContain('packages/resilience/test/unit/retry.test.ts');
    expect(files.filter((file) => !/^packages\/resilience\/.*retry/.test(file))).toEqual([]);
  });

  it("gives the tests their tier's share of seeds and its timeout", async () => {
    const probe = `
      import { it } from 'vitest';
      const { DS_TIER, DS_SEEDS } = process.env;
      it('prints', ({ task }) => console.log([DS_TIER, DS_SEEDS, task.timeout].join(' ')));`;
    const file = write(folder, 'test/probe.test.ts', probe);
    onTestFinished(() => rmSync(file));

    const printed = await run(clone, 'env', 'DS_SEEDS=', ...TEST, 'probe', '--reporter=verbose');
    expect(printed).toContain('quick 0.1 60000\n');
  });

  it('fails if no test file matches', async () => {
    const { code, output } = await attempt(clone, ...TEST, 'nonsense');
    expect([code, output]).toEqual([1, expect.stringContaining('No test files found')]);
    expect(existsSync(join(folder, 'nonsense'))).toBe(false);
  });

  it('sums up the skipped tests of npm test in one line, and prints no warning', async () => {
    const { code, output } = await attempt(clone, 'env', 'DS_DATA=none', 'npm', 'test', 'clock');
    expect(code, output).toBe(0);
    expect(output.match(/^skipped.*/gm)).toEqual([expect.stringContaining('no data set')]);
    expect(output).not.toMatch(/^\(node:\d+\) \w*Warning/m);
  });

  describe('with a broken retry.ts', () => {
    beforeAll(() => {
      const file = join(folder, 'src/retry.ts');
      const source = readFileSync(file, 'utf8');
      writeFileSync(file, `${source}\nretry = () => { throw new Error('${BUG}'); };\n`);
      return () => writeFileSync(file, source);
    });

    it.each(['retry', 'test/unit/retry.test.ts', '-t retry'])('fails test %s', async (filter) => {
      const { code, output } = await attempt(clone, ...TEST, ...filter.split(' '));
      expect([code, output]).toEqual([1, expect.stringContaining(BUG)]);
    });

    it("fails npx vitest run in the package's folder, and runs no other package", async () => {
      const { code, output } = await attempt(folder, 'npx', 'vitest', 'run', '--bail=1');
      expect([code, output]).toEqual([1, expect.stringContaining(BUG)]);
      expect(filesIn(output).filter((file) => !file.includes('/resilience/'))).toEqual([]);
    });

    it('reports the failure with --watch, and keeps watching', async () => {
      const [command, ...args] = [...TEST, 'retry.test', '--watch'];
      const env = toolEnvironment({ NO_COLOR: '1', npm_config_prefer_offline: 'true' });
      // It leads a process group, so that vitest ends together with pnpm.
      const child = spawn(command, args, { cwd: clone, env, detached: true });
      const closed = once(child, 'close');
      onTestFinished(async () => {
        if (child.exitCode === null) process.kill(-child.pid!, 'SIGKILL');
        await closed;
      });

      let output = '';
      child.stderr.resume();
      for await (const chunk of child.stdout.iterator({ destroyOnReturn: false })) {
        output += chunk;
        if (output.includes('for file changes')) break;
      }
      child.stdout.resume();
      expect(output).toContain('Tests failed. Watching for file changes');
    });
  });
}

function filesIn(output: string): string[] {
  return output.match(/\b(packages|apps|scripts)\/\S+\.test\.ts/g) ?? [];
}
