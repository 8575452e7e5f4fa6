// The table of soaks in docs/evidence.md. Each count is followed by a hidden hash of the sources that its
// soak ran on, and gets a dagger if today's sources have another.
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { members } from '../setup/workspace.mjs';

export const EVIDENCE_PAGE = 'docs/evidence.md';

/** The package, its scenarios, the description, and the count. */
const ROW = /^\| ([\w-]+)((?:, `[\w-]+`)*) \| (.*) \| (.*) \|$/gm;
const HASH = / <!-- (\w+) -->/;

/**
 * A hash of the sources of a workspace member, and of the members that it depends on.
 * @param {string} name
 * @returns {string}
 */
export function sourcesHash(name) {
  const all = [...members('packages'), ...members('apps')];
  const used = new Set(all.filter((member) => member.name === name));
  for (const { manifest } of used) {
    const names = { ...manifest.dependencies, ...manifest.devDependencies };
    for (const other of all) if (other.manifest.name in names) used.add(other);
  }
  const hash = createHash('sha256');
  for (const { dir } of all.filter((member) => used.has(member))) {
    const files = readdirSync(join(dir, 'src'), { recursive: true, encoding: 'utf8' });
    const paths = files
      .filter((file) => file.endsWith('.ts'))
      .map((file) => file.replaceAll('\\', '/'));
    for (const path of paths.sort()) hash.update(readFileSync(join(dir, 'src', path)));
  }
  return hash.digest('hex').slice(0, 12);
}

/**
 * @param {string} page
 * @param {(name: string, scenarios: string, cell: string) => string} change
 * @returns {string}
 */
function withCounts(page, change) {
  return page.replace(/(?<=^## Soaks\n)[\s\S]*?(?=^## )/m, (section) =>
    section.replace(ROW, (_, name, scenarios, text, cell) => {
      return `| ${name}${scenarios} | ${text} | ${change(name, scenarios, cell)} |`;
    }),
  );
}

/**
 * @param {string} page
 * @param {(name: string) => string} hashOf
 * @returns {string}
 */
export function withMarks(page, hashOf = sourcesHash) {
  return withCounts(page, (name, _, cell) => {
    const recorded = HASH.exec(cell)?.[1];
    const isStale = cell !== 'none' && (recorded === undefined || recorded !== hashOf(name));
    return cell.replace(' †', '') + (isStale ? ' †' : '');
  });
}

/**
 * Enters a soak that has passed in the rows of exactly its package and scenario.
 * @param {string} page
 * @param {{ name: string, scenario?: string | undefined, seeds: number, hash: string }} soak
 * @returns {string}
 */
export function withSoak(page, soak) {
  const wanted = soak.scenario === undefined ? '' : `, \`${soak.scenario}\``;
  return withCounts(page, (name, scenarios, cell) => {
    const isMeant = name === soak.name && scenarios === wanted;
    return isMeant ? `${soak.seeds.toLocaleString('en')} <!-- ${soak.hash} -->` : cell;
  });
}
