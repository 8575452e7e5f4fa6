// The tables of soaks in docs/evidence.md.
//
// A row's last cell has one soak, as in `3,000 (733ee4c5, 1.5 h)`: the latest with at least 1,000
// seeds, or else the largest.
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Stop } from '../setup/stop.mjs';
import { ROOT } from '../setup/workspace.mjs';

const PAGE = 'docs/evidence.md';
const SECTION = /(?<=^## Soaks\n)[\s\S]*?(?=^## )/m;
/** The package with its scenario, the description, and the soak. */
const ROW = /^\| ([\w-]+(?:, `[\w-]+`)?) \| (.*) \| (.*) \|$/gm;
/** The seeds and the commit. */
const ENTRY = /^([\d,]+) \((\w+)/;

/** A soak of this size replaces even a larger one of older code. */
const ENOUGH_SEEDS = 1_000;

/** The files that a soak runs, as pathspecs of git. */
const CODE = ['packages', 'apps', ':!*.md'];

/**
 * @typedef {{ name: string, scenario?: string | undefined, commit: string, seeds: number,
 *   simulatedMs: number }} Soak
 */

/**
 * Checks that a soak can be recorded, before hours are spent on it.
 * @param {string} name
 * @param {string | undefined} scenario
 * @returns {{ finish(result: { seeds: number, simulatedMs: number }): void }}
 */
export function startRecording(name, scenario) {
  const file = join(ROOT, PAGE);
  findRow(readFileSync(file, 'utf8'), name, scenario);
  const changes = git('status', '--porcelain', '--', ...CODE);
  if (changes !== '') {
    throw new Stop(`A recorded soak names its commit. Commit these changes first:\n${changes}`);
  }

  // Not HEAD, so that committing one soak's result does not give the next another commit.
  const commit = git('log', '-1', '--format=%H', '--', ...CODE).slice(0, 8);
  return {
    finish({ seeds, simulatedMs }) {
      const page = readFileSync(file, 'utf8');
      const recorded = withSoak(page, { name, scenario, commit, seeds, simulatedMs });
      if (recorded === page) console.error(`Not recorded: ${PAGE} has this soak, or a larger one.`);
      else writeFileSync(file, recorded);
    },
  };
}

/**
 * Enters a soak that has passed in the row of exactly its package and scenario, unless the row's
 * soak is better evidence.
 * @param {string} page
 * @param {Soak} soak
 * @returns {string}
 */
export function withSoak(page, { name, scenario, commit, seeds, simulatedMs }) {
  const [row, title, description, cell] = findRow(page, name, scenario);
  const [, recordedSeeds = '0', recordedCommit] = ENTRY.exec(cell) ?? [];
  const isSmaller = seeds < Number(recordedSeeds.replaceAll(',', ''));
  if (isSmaller && (seeds < ENOUGH_SEEDS || commit === recordedCommit)) return page;

  const time = simulatedMs > 0 ? `, ${simulatedHours(simulatedMs)} h` : '';
  const entry = `${seeds.toLocaleString('en')} (${commit}${time})`;
  return page.replace(row, () => `| ${title} | ${description} | ${entry} |`);
}

/**
 * @param {number} simulatedMs
 * @returns {string}
 */
export function simulatedHours(simulatedMs) {
  return (simulatedMs / 3_600_000).toLocaleString('en', { maximumSignificantDigits: 3 });
}

function findRow(page, name, scenario) {
  const rows = [...SECTION.exec(page)[0].matchAll(ROW)];
  const wanted = scenario === undefined ? name : `${name}, \`${scenario}\``;
  const row = rows.find(([, title]) => title === wanted);
  if (row !== undefined) return row;

  const titles = rows.map(([, title]) => title).filter((title) => title.split(',')[0] === name);
  const list = titles.map((title) => `"${title}"`).join(', ') || 'none';
  throw new Stop(`${PAGE} has no row for "${wanted}". Add one, or use one of these: ${list}.`);
}

function git(...args) {
  return execFileSync('git', args, { cwd: ROOT, encoding: 'utf8' }).trimEnd();
}
