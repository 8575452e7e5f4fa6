// `npm run compare [-- COMMIT] [--only PREFIX,...]`: counts the instructions and allocated bytes of
// the main calls, in the work tree and in a commit, by default the one that set the current version.
// It fails if a count has risen by over 3%. The calls and the counting are in
// apps/bench/src/work-counts.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Stop } from '../setup/stop.mjs';
import { ROOT, readJson, SCRATCH } from '../setup/workspace.mjs';

const USAGE = 'usage: npm run compare [-- COMMIT] [--only PREFIX,...]';
const SOURCES = join(ROOT, 'apps/bench/src/work-counts');

/** @param {string[]} args */
export async function run(args) {
  const { commit, groups } = understood(args);
  if (spawnSync('valgrind', ['--version']).error) {
    throw new Stop(
      'This needs valgrind, which is not on the PATH. Debian has a package of that name.',
    );
  }
  await import('../testing/register-typescript.mjs');
  const { countWork } = await import('../../apps/bench/src/work-counts/callgrind.ts');
  const { hasRisen, TABLE_HEAD, tableRow } = await import(
    '../../apps/bench/src/work-counts/verdict.ts'
  );

  const folder = join(SCRATCH, 'compare');
  rmSync(folder, { recursive: true, force: true });
  const oldPackages = extractPackages(commit, join(folder, 'commit'));

  console.log(
    `The work tree against ${commit.slice(0, 8)}, on Node ${process.version}\n\n${TABLE_HEAD}`,
  );
  const risen = [];
  for (const group of groups) {
    const [before, after] = await Promise.all([
      bundled(group, oldPackages, join(folder, 'old')).then(countWork),
      bundled(group, join(ROOT, 'packages'), join(folder, 'new')).then(countWork),
    ]);
    for (const [name, work] of after) {
      console.log(tableRow(name, before.get(name), work));
      if (hasRisen(before.get(name), work)) risen.push(name);
    }
  }
  if (risen.length === 0) return 0;
  console.log(`\nThese rose by over 3%: ${risen.join('; ')}.`);
  return 1;
}

function understood(args) {
  const text = /** @type {const} */ ({ type: 'string' });
  let parsed;
  try {
    parsed = parseArgs({ args, allowPositionals: true, options: { only: text } });
  } catch (error) {
    throw new Stop(`${error.message}\n${USAGE}`);
  }
  const { values, positionals } = parsed;
  if (positionals.length > 1) throw new Stop(USAGE);
  return {
    commit: positionals.length > 0 ? resolved(positionals[0]) : lastBump(),
    groups: groupsNamed(values.only),
  };
}

/** The commit that set the current version, so that each release is the baseline of the next. */
function lastBump() {
  return git('log', '-1', '--format=%H', '-G^  "version":', '--', 'package.json').stdout.trim();
}

function resolved(commit) {
  const { status, stdout } = git('rev-parse', '--verify', `${commit}^{commit}`);
  if (status !== 0) throw new Stop(`${USAGE}\nThis repository has no commit '${commit}'.`);
  return stdout.trim();
}

function git(...args) {
  const result = spawnSync('git', args, { cwd: ROOT, encoding: 'utf8' });
  if (result.error) throw new Stop('This needs git, which is not on the PATH.');
  return result;
}

/** @param {string | undefined} prefixes separated by commas */
function groupsNamed(prefixes = '') {
  // Importing the file would load every package.
  const source = readFileSync(join(SOURCES, 'groups.ts'), 'utf8');
  const all = [...source.matchAll(/^export const (\w+): Group/gm)].map(([, name]) => name);
  return prefixes.split(',').flatMap((prefix) => {
    const found = all.filter((name) => name.startsWith(prefix));
    if (found.length > 0) return found;
    throw new Stop(`No group begins with '${prefix}'.\n${USAGE}\nGroups: ${all.join(', ')}.`);
  });
}

function extractPackages(commit, folder) {
  mkdirSync(folder, { recursive: true });
  const archive = join(folder, 'packages.tar');
  execFileSync('git', ['archive', '--output', archive, commit, 'packages'], { cwd: ROOT });
  execFileSync('tar', ['-xf', archive, '-C', folder]);
  return join(folder, 'packages');
}

/** Bundles a group's program with the sources in `packages`, so that nothing has to be built. */
async function bundled(group, packages, folder) {
  const from = (name) => JSON.stringify(join(SOURCES, name));
  const input = join(folder, `${group}-entry.mjs`);
  mkdirSync(folder, { recursive: true });
  writeFileSync(
    input,
    `import { runGroup } from ${from('windows.ts')};
     import { ${group} } from ${from('groups.ts')};
     await runGroup(${group}, process.argv[2]);`,
  );

  const { rolldown } = await import('rolldown');
  const bundle = await rolldown({
    input,
    platform: 'node',
    logLevel: 'silent',
    tsconfig: false,
    transform: { target: 'es2023' },
    // The commit's packages have no `node_modules`, and use the libraries of the work tree.
    resolve: { modules: ['node_modules', join(ROOT, 'node_modules/.pnpm/node_modules')] },
    plugins: [{ name: 'packages', resolveId: (id) => sourceOf(id, packages) }],
  });
  const file = join(folder, `${group}.mjs`);
  await bundle.write({ file, format: 'esm', codeSplitting: false });
  await bundle.close();
  return file;
}

function sourceOf(id, packages) {
  const [, name, entry = ''] = id.match(/^@ds\/([^/]+)(\/.+)?$/) ?? [];
  if (name === undefined) return undefined;
  const target = readJson(join(packages, name, 'package.json')).exports[`.${entry}`];
  const source = typeof target === 'string' ? target : (target.node ?? target)['@ds/source'];
  return { id: join(packages, name, source), moduleSideEffects: false };
}
