// Packs packages into tarballs, for `npm run pack`, `npm run release` and the release tests. One
// commit always gives the same bytes, because projects keep the checksums in their lockfiles.
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { build } from '../setup/build.mjs';
import { offlinePnpm } from '../setup/pnpm.mjs';
import { publicPackages, ROOT } from '../setup/workspace.mjs';

/**
 * The named packages and their transitive `@ds` dependencies.
 * @param {string[]} names as in the manifests
 * @param {{ manifest: Record<string, any> }[]} packages
 * @returns {string[]}
 */
export function withDependencies(names, packages = publicPackages()) {
  const all = new Set(names);
  for (const name of all) {
    const found = packages.find(({ manifest }) => manifest.name === name);
    if (!found) throw new Error(`${name} is not a public package of this repository`);
    for (const next of Object.keys(found.manifest.dependencies ?? {})) {
      if (next.startsWith('@ds/')) all.add(next);
    }
  }
  return [...all];
}

/**
 * Builds packages into empty folders. turbo restores a cached build over the files that are there, so
 * the chunks of another commit would otherwise stay, and be packed.
 * @param {string[]} names as in the manifests
 */
export async function buildForPacking(names) {
  for (const { dir, manifest } of publicPackages()) {
    if (names.includes(manifest.name)) rmSync(join(dir, 'dist'), { recursive: true, force: true });
  }
  await build(names);
}

/**
 * Packs packages that are already built.
 * @param {string[]} names as in the manifests
 * @param {string} folder
 * @param {{ forRegistry?: boolean }} [options] `forRegistry` keeps the `@ds` dependencies, which
 *   otherwise become peer dependencies
 * @returns {Promise<Map<string, string>>} the path of each tarball, by package name
 */
export async function packTarballs(names, folder, { forRegistry = false } = {}) {
  mkdirSync(folder, { recursive: true });
  const hook = forRegistry ? 'pack-hook.cjs' : 'peer-hook.cjs';
  const args = [
    ...names.map((name) => `--filter=${name}`),
    '--recursive',
    // `prepack` would build each package again.
    '--config.ignore-scripts=true',
    `--config.pnpmfile=${join(ROOT, 'scripts/build', hook)}`,
    ...['pack', '--json', '--pack-destination', folder],
  ];
  const { code, output, stdout } = await offlinePnpm(args, { cwd: ROOT });
  if (code !== 0) throw new Error(`the packages could not be packed\n${output}`);
  // One package yields an object, several an array.
  const list = [JSON.parse(stdout)].flat();
  return new Map(list.map(({ name, filename }) => [name, filename]));
}
