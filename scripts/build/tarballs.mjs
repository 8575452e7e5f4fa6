// Packs built packages into tarballs, for `npm run pack` and the release tests.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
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
 * Packs packages that are already built.
 * @param {string[]} names as in the manifests
 * @param {string} folder
 * @param {{ forRegistry?: boolean }} [options] `forRegistry` packs as `publish` would, without
 *   peer-hook.cjs
 * @returns {Promise<Map<string, string>>} the path of each tarball, by package name
 */
export async function packTarballs(names, folder, { forRegistry = false } = {}) {
  mkdirSync(folder, { recursive: true });
  const args = [
    ...names.map((name) => `--filter=${name}`),
    '--recursive',
    // `prepack` would build each package again.
    '--config.ignore-scripts=true',
    ...(forRegistry ? [] : [`--config.pnpmfile=${join(ROOT, 'scripts/build/peer-hook.cjs')}`]),
    ...['pack', '--json', '--pack-destination', folder],
  ];
  const { code, output, stdout } = await offlinePnpm(args, { cwd: ROOT });
  if (code !== 0) throw new Error(`the packages could not be packed\n${output}`);
  // One package yields an object, several an array.
  const list = [JSON.parse(stdout)].flat();
  return new Map(list.map(({ name, filename }) => [name, filename]));
}
