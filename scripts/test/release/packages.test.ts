/**
 * Installs each public package alone into an empty project: the tarballs that its README's install
 * command writes, and the third-party packages that the README names. The first example must run
 * there as ESM, as CommonJS and, for a browser-safe package, in Chromium, and must type-check.
 */

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { packTarballs } from '../../build/tarballs.mjs';
import { bundle, openBrowser, runInBrowser } from '../../checks/browser.mjs';
import { BUNDLERS } from '../../checks/bundlers.mjs';
import {
  asCommonJs,
  asEsm,
  installedNames,
  runnableExamples,
  withoutDisk,
  withoutTopLevelAwait,
} from '../../checks/example.mjs';
import { projectDependencies } from '../../checks/project-dependencies.mjs';
import { typeCheck } from '../../checks/type-check.mjs';
import { publicPackages } from '../../setup/workspace.mjs';
import { IS_CORE_LANE, IS_EXTENDED } from '../../testing/extended.ts';
import { node, run, TIMEOUT_MS, temporaryDirectory, unavailable, write } from './project.ts';
import { importAll, linkOptionalPeers, userOptions } from './user-types.ts';

/** The limit of the README example, minified and gzipped, and an export that needs no other. */
const BUNDLES: Record<string, { exampleBytes: number; lone: string }> = {
  clock: { exampleBytes: 4_500, lone: 'compareLamport' },
  cache: { exampleBytes: 14_900, lone: 'CacheError' },
  ratelimit: { exampleBytes: 6_400, lone: 'RateLimitError' },
  hashring: { exampleBytes: 4_000, lone: 'HashringError' },
  crdt: { exampleBytes: 41_500, lone: 'CrdtError' },
};
const LONE_EXPORT_BYTES = 400;

/** The packages that are most often installed alone. The others are tested with DS_EXTENDED. */
const POPULAR = [
  ...['clock', 'crdt', 'raft', 'storage-lsm', 'storage-btree', 'hashring', 'saga', 'cache'],
  ...['ratelimit', 'raft-store', 'cluster'],
];
const SELECTION = IS_CORE_LANE ? ['saga'] : POPULAR;

const packages = publicPackages();
const scratch = temporaryDirectory();
let tarballs: Map<string, string>;
let browser: Browser | undefined;

beforeAll(async () => {
  const names = packages.map(({ manifest }) => manifest.name);
  tarballs = await packTarballs(names, join(scratch, 'tarballs'));
  browser = await openBrowser();
}, TIMEOUT_MS);
afterAll(() => browser?.close(), TIMEOUT_MS);

// A service file or a script may start `dist/bin.js` directly, without the launcher.
it.each(packages.filter(({ manifest }) => manifest.bin))(
  'the tarball of $name has an executable dist/bin.js',
  async ({ manifest }) => {
    const tarball = tarballs.get(manifest.name)!;
    const file = 'package/dist/bin.js';
    expect(await run(scratch, 'tar', '-tvzf', tarball, file)).toMatch(/^-rwxr-xr-x/);
    expect(await run(scratch, 'tar', '-xOzf', tarball, file)).toMatch(/^#!\/usr\/bin\/env node\n/);
  },
);

for (const member of packages.filter(({ name }) => IS_EXTENDED || SELECTION.includes(name))) {
  const { name, ds, exports } = member.manifest;

  describe(`${name}, installed alone`, { timeout: TIMEOUT_MS }, () => {
    const project = join(scratch, member.name);
    const readme = readFileSync(join(member.dir, 'README.md'), 'utf8');
    const example = runnableExamples(readme)[0]?.code ?? '';
    // Users of a browser-safe package may not have Node's types.
    const types = { nodeTypes: ds?.browserSafe !== true };
    let esmRun: Promise<string> | undefined;
    const runAsEsm = (): Promise<string> => (esmRun ??= node(project, 'example.mjs'));

    beforeAll(async () => {
      const wanted = installedNames(readme);
      expect(example, 'the README must have a runnable `ts` example').not.toBe('');
      expect(wanted, "the README's install command").toContain(name);
      const dependencies = projectDependencies(member, wanted, packages, tarballs);
      const manifest = { private: true, type: 'module', dependencies };
      write(project, 'package.json', JSON.stringify(manifest));
      write(project, 'example.mjs', asEsm(example));
      await run(project, 'npm', 'install');
    }, TIMEOUT_MS);

    it('runs its example as ESM', async () => {
      const printed = await runAsEsm();
      expect(printed !== '' || /\bassert/.test(example), 'it must print or assert').toBe(true);
    });

    if (withoutDisk(example) !== example) {
      it('prints the data of its first run in the second', async () => {
        expect(await runAsEsm()).toMatch(/^before: undefined/);
        expect(await node(project, 'example.mjs')).toMatch(/^before: .*Ada/);
      });
    }

    it('runs its example as CommonJS', async () => {
      await node(project, write(project, 'example.cjs', asCommonJs(example)));
    });

    const errorCode = firstErrorCode(member.dir);
    if (errorCode !== undefined) {
      it('recognizes the errors of its CommonJS copy in its ESM copy', async () => {
        const program = write(project, 'copies.mjs', compareErrorClasses(name, errorCode));
        expect(await node(project, program), 'the exported error classes').not.toBe('');
      });
    }

    it('type-checks with the node16 resolution', () => {
      const files = [
        write(project, 'node16.mts', example),
        write(project, 'node16.cts', withoutTopLevelAwait(example)),
      ];
      expect(typeCheck(files, userOptions('node16', types))).toBe('');
    });

    it('type-checks with the bundler resolution', () => {
      const file = write(project, 'bundler.ts', example);
      expect(typeCheck([file], userOptions('bundler', types))).toBe('');
    });

    // After the checks above, which must pass without the optional peers.
    it('type-checks every entry point in an older project', () => {
      linkOptionalPeers(project, member);
      const entries = Object.keys(exports).filter((entry) => entry !== './package.json');
      const file = write(project, 'older.ts', importAll(entries.map((e) => name + e.slice(1))));
      expect(typeCheck([file], userOptions('older', types))).toBe('');
    });

    const limits = BUNDLES[member.name];
    if (limits !== undefined) {
      it.each(Object.entries(BUNDLERS))('bundles with %s, without the rest', async (_, bundler) => {
        const example = await bundler(project, join(project, 'example.mjs'));
        expect(gzipSync(example).length).toBeLessThan(limits.exampleBytes);
        const printed = await node(project, write(project, 'bundled.mjs', example));
        expect(printed.split('\n')[0]).toBe((await runAsEsm()).split('\n')[0]);

        const program = `import { ${limits.lone} } from '${name}'; console.log(${limits.lone});`;
        const lone = await bundler(project, write(project, 'lone.mjs', program));
        expect(gzipSync(lone).length).toBeLessThan(LONE_EXPORT_BYTES);
      });
    }

    if (ds?.browserSafe === true) {
      it('runs its example in a browser', async (context) => {
        write(project, 'page.mjs', asEsm(withoutDisk(example)));
        const { folder, complaint } = await bundle(project, 'page.mjs');
        expect(complaint).toBe('');
        if (!browser) return unavailable(context, 'there is no /usr/bin/chromium');
        const lines = (await runAsEsm()).split('\n').length - 1;
        expect(await runInBrowser(browser, folder, lines)).toBe('');
      });
    } else {
      it('says why it is not browser-safe', () => {
        expect(ds).toMatchObject({ browserSafe: false, reason: expect.stringMatching(/\S/) });
      });
    }
  });
}

function firstErrorCode(dir: string): string | undefined {
  const file = join(dir, 'src/errors.ts');
  if (!existsSync(file)) return undefined;
  return readFileSync(file, 'utf8').match(/'([A-Z]+_[A-Z_]+)'/)?.[1];
}

/** A program that prints each error class whose instances both copies of the package recognize. */
function compareErrorClasses(name: string, code: string): string {
  return `
    import { createRequire } from 'node:module';
    import * as imported from '${name}';
    const required = createRequire(import.meta.url)('${name}');
    for (const [name, OurError] of Object.entries(imported)) {
      if (!(OurError.prototype instanceof Error)) continue;
      // A refusal takes the application's own code, and has no message as its second argument.
      const rest = name === 'CommandRefusal' ? [] : ['from the other copy', {}];
      const error = new required[name]('${code}', ...rest);
      if (!(error instanceof OurError)) throw new Error(name + ' is of one copy only');
      console.log(name);
    }`;
}
