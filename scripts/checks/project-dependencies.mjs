// The `dependencies` of a test project that follows a README's install command.
import { join } from 'node:path';
import { withDependencies } from '../build/tarballs.mjs';
import { ROOT, readJson } from '../setup/workspace.mjs';

/**
 * @param {{ manifest: Record<string, any> }} member the package of the README
 * @param {string[]} wanted the names in its install command
 * @param {{ manifest: Record<string, any> }[]} packages
 * @param {Map<unknown, string>} tarballs by package name
 * @returns {Record<string, string>} `file:` for `@ds` packages, the pinned version for others
 */
export function projectDependencies(member, wanted, packages, tarballs) {
  const own = wanted.filter((name) => name.startsWith('@ds/'));
  const others = wanted.filter((name) => !own.includes(name));
  return Object.fromEntries([
    ...withDependencies(own, packages).map((name) => [name, `file:${tarballs.get(name)}`]),
    ...others.map((name) => [name, pinnedVersion(name, member.manifest)]),
  ]);
}

function pinnedVersion(name, manifest) {
  const root = readJson(join(ROOT, 'package.json'));
  const { dependencies, devDependencies, peerDependencies } = manifest;
  const all = { ...root.devDependencies, ...peerDependencies, ...devDependencies, ...dependencies };
  if (!all[name]) throw new Error(`${manifest.name} asks to install ${name}, but pins no version`);
  return all[name];
}
