/** Bundles a program against the sources of a release, which are taken from git history. */
import { execFileSync, spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { join } from 'node:path';
import { rolldown } from 'rolldown';
// @boundaries-ignore the tests of all packages share one cache
import { cachedFolder } from '../../../../scripts/testing/cached-folder.ts';
import { commitOf, publicPackages, ROOT } from '../api/releases.ts';

/** False in a shallow clone and in a copy without history. */
export function hasRelease(version: string): boolean {
  const commit = commitOf(version);
  return spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: ROOT }).status === 0;
}

/** Makes `checkout` a link to the packages and `apps` of a release. All tests share these files. */
export function extractRelease(version: string, checkout: string, apps: string[] = []): void {
  const inputs = [commitOf(version), apps, ROOT, readFileSync(import.meta.filename, 'utf8')];
  const shared = cachedFolder(inputs, (folder) => copyRelease(version, folder, apps));
  symlinkSync(shared, checkout);
}

/** Writes sources that a test may change. They use this checkout's third-party dependencies. */
export function copyRelease(version: string, checkout: string, apps: string[] = []): void {
  mkdirSync(checkout, { recursive: true });
  const archive = join(checkout, 'sources.tar');
  const appFolders = apps.map((name) => `apps/${name}`);
  const paths = ['packages/*', ...appFolders].flatMap((folder) => [
    `:(glob)${folder}/src/**`,
    `:(glob)${folder}/package.json`,
  ]);
  execFileSync('git', ['archive', '-o', archive, commitOf(version), ...paths], { cwd: ROOT });
  execFileSync('tar', ['-xf', archive], { cwd: checkout });
  rmSync(archive);
  const packageFolders = readdirSync(join(checkout, 'packages')).map((name) => `packages/${name}`);
  for (const folder of [...packageFolders, ...appFolders]) {
    const installed = join(ROOT, folder, 'node_modules');
    if (existsSync(installed)) symlinkSync(installed, join(checkout, folder, 'node_modules'));
  }
}

/** The source of an import of a private package, whose `exports` name its source files. */
function privateEntry(checkout: string, id: string): string {
  const [, name, ...subpath] = id.split('/');
  const directory = join(checkout, 'packages', name!);
  const { exports } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
  return join(directory, exports[['.', ...subpath].join('/')]);
}

/** Bundles `input` into `file`, resolving every `@ds/*` import inside the checkout. */
export async function bundle(input: string, checkoutOrLink: string, file: string): Promise<void> {
  // rolldown follows links in relative imports, and would bundle a module once for each of its paths.
  const checkout = realpathSync(checkoutOrLink);
  const entries = new Map(publicPackages(checkout).flatMap(({ entries }) => [...entries]));
  // The entries ignore the export condition `node`.
  for (const [id, file] of entries) {
    if (file.endsWith('/storage/src/platform.ts'))
      entries.set(id, join(file, '../node-platform.ts'));
  }
  const resolveId = {
    // Without a filter, rolldown would call into JavaScript for each of thousands of imports.
    filter: { id: /^@ds\// },
    handler(id: string): string {
      if (!entries.has(id)) entries.set(id, privateEntry(checkout, id));
      return entries.get(id)!;
    },
  };
  const build = await rolldown({
    input,
    platform: 'node',
    external: ['bufferutil', 'utf-8-validate'],
    plugins: [{ name: 'checkout', resolveId }],
    transform: { target: 'node26' },
  });
  await build.write({ file, codeSplitting: false });
  await build.close();
}
