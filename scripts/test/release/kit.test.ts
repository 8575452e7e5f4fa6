/**
 * The installs of docs/install.md, each in an empty folder with each package manager: `@ds/kit` from
 * a git URL and from its tarball, and separate packages from `npm run pack`. All start from a fresh
 * repository with the files of the working tree.
 */

import { cpSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { beforeAll, describe, expect, it } from 'vitest';
import { commands, entryPoints } from '../../build/kit-contents.mjs';
import {
  asCommonJs,
  asEsm,
  codeBlocks,
  registryNames,
  runnableExamples,
} from '../../checks/example.mjs';
import { typeCheck } from '../../checks/type-check.mjs';
import { publicPackages, ROOT, readJson } from '../../setup/workspace.mjs';
import { IS_EXTENDED } from '../../testing/extended.ts';
import { testContributorCommands } from './contributor-commands.ts';
import { attemptWith, MANAGERS, type Manager } from './package-managers.ts';
import { attempt, node, PNPM, run, TIMEOUT_MS, temporaryDirectory, write } from './project.ts';
import { importAll, linkDependencies, linkOptionalPeers, userOptions } from './user-types.ts';

const ENTRIES = [...entryPoints().keys()].map((path) => `@ds/kit/${path}`);
/** vitest refuses to be loaded by `require`, or outside a test run. `storage/tabs` has only types. */
const LOADABLE = ENTRIES.filter((entry) => !/\/(sim\/vitest|storage\/tabs)$/.test(entry));

const scratch = temporaryDirectory();
const clone = join(scratch, 'clone');
let tarball: string;

beforeAll(async () => {
  const listed = await run(ROOT, 'git', 'ls-files', '-z', '-co', '--exclude-standard');
  for (const file of listed.split('\0')) {
    if (file !== '' && existsSync(join(ROOT, file))) cpSync(join(ROOT, file), join(clone, file));
  }
  await run(clone, 'git', 'init');
  // Spares the commit and each install the compression and the search for deltas.
  for (const setting of ['core.compression', 'pack.window', 'gc.auto']) {
    await run(clone, 'git', 'config', setting, '0');
  }
  await commitAll(clone);
  const packed = await run(clone, 'npm', 'pack', '--silent');
  tarball = join(clone, packed.trim().split('\n').at(-1)!);

  // Reuses the builds of this checkout.
  const cache = '.turbo/cache';
  if (existsSync(join(ROOT, cache))) {
    cpSync(join(ROOT, cache), join(clone, cache), { recursive: true });
  }
}, TIMEOUT_MS);

/** pnpm 10 is supported only with the tarball: see docs/install.md. */
const GIT_MANAGERS = MANAGERS.filter((manager) => manager !== 'pnpm 10');

// Each install from git takes minutes, so only DS_EXTENDED runs all of them.
const installs = [
  ...MANAGERS.map((manager) => [manager, 'tarball'] as const),
  ...GIT_MANAGERS.filter((manager) => IS_EXTENDED || manager === 'npm 12').map(
    (manager) => [manager, 'git'] as const,
  ),
];

describe.each(installs)('@ds/kit, installed by %s from the %s source', (manager, source) => {
  const project = join(scratch, `${manager}-${source}`.replace(' ', '-'));
  const bin = (name: string): string => join(project, 'node_modules/.bin', name);
  const options = { timeout: TIMEOUT_MS };

  beforeAll(async () => {
    write(project, 'package.json', '{ "private": true }');
    if (source === 'git') await installFromGit(manager, project, clone);
    else await runWith(manager, project, `${addCommand(manager)} ${tarball}`);
  }, TIMEOUT_MS);

  it('runs the demo', options, async () => {
    await run(project, bin('ds'), 'demo', '--headless', '--records', '3000');
  });

  // All installs hold the same build, so two of them stand for the others.
  if (!IS_EXTENDED && source === 'tarball' && manager !== 'pnpm 10') return;

  it('has every command', options, async () => {
    for (const name of ['ds', ...commands().keys()]) {
      expect((await attempt(project, bin(name), '--help')).output, name).toMatch(/^usage/im);
    }
    expect(await attempt(project, bin('ds'), 'nonsense')).toMatchObject({
      code: 2,
      output: expect.stringContaining("unknown command 'nonsense'"),
    });
  });

  it.each(['mjs', 'cjs'])('shares classes and finds its workers in .%s', options, async (type) => {
    const program = readFileSync(new URL('kit-program.mjs', import.meta.url), 'utf8');
    write(project, 'scenario.mjs', 'export const scenario = (seed) => seed;');
    const file = write(project, `kit.${type}`, type === 'mjs' ? program : asCommonJs(program));
    expect(await node(project, file)).toBe('ok\n');
  });

  it('loads every entry point, with the same exports in both formats', options, async () => {
    for (const member of publicPackages()) linkOptionalPeers(project, member);
    const program = `
      import assert from 'node:assert/strict';
      import { createRequire } from 'node:module';
      for (const entry of ${JSON.stringify(LOADABLE)}) {
        const names = Object.keys(await import(entry));
        assert.notDeepEqual(names, [], entry);
        assert.deepEqual(Object.keys(createRequire(import.meta.url)(entry)).sort(), names, entry);
      }`;
    await node(project, write(project, 'entries.mjs', program));
  });

  // The slow checks of the build's contents run on only one install.
  const resolutions =
    manager === 'npm 11' && source === 'tarball'
      ? (['node16', 'bundler', 'older'] as const)
      : (['bundler'] as const);
  it.each(resolutions)('has types for every entry point (%s)', options, (resolution) => {
    for (const member of publicPackages()) linkOptionalPeers(project, member);
    // vitest has no CommonJS declarations.
    const files = [write(project, 'types.mts', importAll(ENTRIES))];
    if (resolution === 'node16') files.push(write(project, 'types.cts', importAll(LOADABLE)));
    const skipLibCheck = resolutions.length === 1;
    const settings = { ...userOptions(resolution, { nodeTypes: true }), skipLibCheck };
    expect(typeCheck(files, settings)).toBe('');
  });

  if (manager === 'pnpm 10' && source === 'tarball') {
    it(
      'writes a starter that needs no registry for @ds, and passes its test',
      options,
      async () => {
        const starter = join(scratch, 'starter');
        await run(project, bin('ds'), 'new', starter);
        expect(readJson(join(starter, 'package.json')).dependencies).toEqual({
          '@ds/kit': expect.stringMatching(/^file:vendor\//),
        });
        await run(starter, ...PNPM, 'install');
        await run(starter, ...PNPM, 'test');
      },
    );

    const examples = publicPackages().filter(({ name }) => IS_EXTENDED || name === 'cluster');
    it.each(examples)('runs the first example of $name', options, async ({ name, dir }) => {
      const example = firstExample(dir).replaceAll("'@ds/", "'@ds/kit/");
      const cwd = join(project, name);
      linkDependencies(project, dir, registryNames(readFileSync(join(dir, 'README.md'), 'utf8')));
      await node(cwd, write(cwd, 'example.mjs', example));
    });
  }
});

describe('the recipe for a git URL', { timeout: TIMEOUT_MS }, () => {
  /** Has the kit's name, settings and lifecycle scripts, and builds in no time. */
  const standIn = join(scratch, 'stand-in');

  beforeAll(async () => {
    const { name, version, files, packageManager } = readJson(join(ROOT, 'package.json'));
    const scripts = { prepare: 'mkdir -p dist && touch dist/built' };
    const manifest = { name, version, files, packageManager, scripts };
    write(standIn, 'package.json', JSON.stringify(manifest));
    await run(standIn, 'git', 'init');
    await commitAll(standIn);
  }, TIMEOUT_MS);

  it.each(GIT_MANAGERS)('lets %s build the kit', async (manager) => {
    const project = join(scratch, `${manager}-recipe`.replace(' ', '-'));
    write(project, 'package.json', '{ "private": true }');
    await installFromGit(manager, project, standIn);
    expect(existsSync(join(project, 'node_modules/@ds/kit/dist/built'))).toBe(true);
  });
});

describe('a checkout', { timeout: TIMEOUT_MS }, () => testContributorCommands(clone));

describe('npm run pack', { timeout: TIMEOUT_MS }, () => {
  const out = join(scratch, "the user's tarballs");
  let printed: string[];

  beforeAll(async () => {
    const args = ['run', 'pack', '--', 'raft', 'transport-ws', '--out', out];
    printed = (await run(clone, 'npm', ...args)).split('\n');
  }, TIMEOUT_MS);

  it.each(MANAGERS)('prints a command that works with %s', async (manager) => {
    const project = join(scratch, `${manager}-separate`.replace(' ', '-'));
    write(project, 'package.json', '{ "private": true }');
    write(project, 'example.mjs', firstExample(join(ROOT, 'packages/raft')));
    await runWith(manager, project, printed.find((each) => each.startsWith(addCommand(manager)))!);
    await node(project, 'example.mjs');
    const { output } = await attempt(project, 'node_modules/.bin/ds-raft');
    expect(output).toContain('inspect DIRECTORY');
  });

  it('prints relative paths within a project, and packs no file of an earlier build', async () => {
    const project = join(scratch, 'vendoring');
    write(project, 'package.json', '{ "private": true }');
    write(clone, 'packages/clock/dist/chunk-of-another-commit.js', '');
    const vendor = join(project, 'vendor/ds');
    const output = await run(clone, 'npm', 'run', 'pack', '--', 'clock', '--out', vendor);

    const file = `ds-clock-${readJson(join(ROOT, 'package.json')).version}.tgz`;
    expect(output).toContain(`\npnpm add ./vendor/ds/${file}\n`);
    expect(readFileSync(join(vendor, file)).equals(readFileSync(join(out, file)))).toBe(true);
  });

  it('rejects an unknown package and lists the known ones', async () => {
    const { code, output } = await attempt(clone, 'npm', 'run', 'pack', '--', 'rafts');
    expect(code).toBe(1);
    expect(output).toMatch(/no package named rafts.*Packages: .*\braft\b/s);
  });
});

function firstExample(dir: string): string {
  return asEsm(runnableExamples(readFileSync(join(dir, 'README.md'), 'utf8'))[0]!.code);
}

function addCommand(manager: Manager): string {
  return manager.startsWith('npm') ? 'npm install' : 'pnpm add';
}

async function runWith(manager: Manager, cwd: string, line: string): Promise<void> {
  const { code, output } = await attemptWith(manager, cwd, line);
  expect(code, `${line}\n${output}`).toBe(0);
}

async function commitAll(repository: string): Promise<void> {
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@example.invalid'];
  await run(repository, 'git', 'add', '--all');
  await run(repository, 'git', ...author, 'commit', '--no-gpg-sign', '--quiet', '-m', 'snapshot');
}

/** Follows the commands and settings that docs/install.md gives for a git URL. */
async function installFromGit(manager: Manager, project: string, repository: string) {
  const url = `git+${pathToFileURL(repository)}`;
  const commit = (await run(repository, 'git', 'rev-parse', 'HEAD')).trim();
  const blocks = codeBlocks(readFileSync(join(ROOT, 'docs/install.md'), 'utf8'));
  const recipe = (language: string): string =>
    blocks
      .find(({ info, code }) => info === language && code.includes('git+file:'))!
      .code.replace('git+file:///path/to/clone', url)
      .replace('COMMIT', commit);

  if (manager.startsWith('npm')) {
    const lines = recipe('sh')
      .split('\n')
      .filter((line) => line.startsWith('npm '));
    for (const line of lines) await runWith(manager, project, line);
    return;
  }
  const refused = await attemptWith(manager, project, `pnpm add ${url}`);
  expect(refused.output).toContain('ERR_PNPM_GIT_DEP_PREPARE_NOT_ALLOWED');
  write(project, 'pnpm-workspace.yaml', recipe('yaml'));
  await runWith(manager, project, `pnpm add ${url}`);
}
