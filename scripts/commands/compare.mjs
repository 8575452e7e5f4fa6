// `npm run compare -- COMMIT [--pairs N]`: checks the hot paths for regressions since a commit.
//
// Old and new code alternate, each run in a fresh process, and only CPU time counts, so background
// load affects both equally. Each round runs the old code twice. The difference between those two
// runs is the noise; a smaller difference between old and new is not significant.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { capture } from '../setup/child.mjs';
import { Stop } from '../setup/stop.mjs';
import { ROOT, readJson, SCRATCH } from '../setup/workspace.mjs';

const USAGE = 'usage: npm run compare -- COMMIT [--pairs N]';
/** The module id of a package that the commit does not have. */
const ABSENT = '\0absent';

/** @param {string[]} args */
export async function run(args) {
  const { commit, pairs } = understood(args);
  const folder = join(SCRATCH, 'compare');
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(join(folder, 'old'), { recursive: true });
  const archive = join(folder, 'old.tar');
  execFileSync('git', ['archive', '--output', archive, commit, 'packages'], { cwd: ROOT });
  execFileSync('tar', ['-xf', archive, '-C', join(folder, 'old')]);
  const old = await bundled(join(folder, 'old/packages'), join(folder, 'old.mjs'));
  const now = await bundled(join(ROOT, 'packages'), join(folder, 'new.mjs'));
  /** @type {{ old: Figures, now: Figures, again: Figures }[]} */
  const rounds = [];
  for (let pair = 1; pair <= pairs; pair += 1) {
    console.error(`… pair ${pair} of ${pairs}`);
    // The order alternates between pairs.
    const first = pair % 2 === 1 ? await measured(old) : undefined;
    const figures = await measured(now);
    rounds.push({ old: first ?? (await measured(old)), now: figures, again: await measured(old) });
  }
  report(rounds);
  return 0;
}

/** @typedef {Record<string, number>} Figures CPU time per operation in us, by path */

function understood(args) {
  try {
    const options = { pairs: /** @type {const} */ ({ type: 'string', default: '9' }) };
    const { values, positionals } = parseArgs({ args, allowPositionals: true, options });
    const pairs = Number(values.pairs);
    const [commit] = positionals;
    if (positionals.length !== 1 || !(Number.isSafeInteger(pairs) && pairs > 0)) throw new Error();
    const resolved = execFileSync('git', ['rev-parse', '--verify', `${commit}^{commit}`], {
      cwd: ROOT,
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    return { commit: resolved.trim(), pairs };
  } catch (error) {
    if (error.code === 'ENOENT') throw new Stop('This needs git, which is not on the PATH.');
    throw new Stop(`${USAGE}\nCOMMIT is one of this repository.`);
  }
}

/** Bundles the program with the sources in `packages`, so that nothing has to be installed. */
async function bundled(packages, file) {
  const { rolldown } = await import('rolldown');
  const bundle = await rolldown({
    input: join(ROOT, 'scripts/compare/hot-paths.mjs'),
    platform: 'node',
    logLevel: 'silent',
    tsconfig: false,
    plugins: [
      {
        name: 'packages',
        resolveId: (id) => sourceOf(id, packages),
        load: (id) => (id === ABSENT ? 'export {};' : undefined),
      },
    ],
  });
  await bundle.write({ file, format: 'esm', codeSplitting: false });
  await bundle.close();
  return file;
}

function sourceOf(id, packages) {
  const [, name, entry] = id.match(/^@ds\/([^/]+)(\/.+)?$/) ?? [];
  if (name === undefined) return undefined;
  const manifest = join(packages, name, 'package.json');
  if (!existsSync(manifest)) return ABSENT;
  const { exports } = readJson(manifest);
  const target = exports[entry ? `.${entry}` : '.'];
  return join(packages, name, typeof target === 'string' ? target : target['@ds/source']);
}

/** @returns {Promise<Figures>} */
async function measured(file) {
  const { code, output, stdout } = await capture(process.execPath, [file]);
  if (code !== 0) throw new Stop(`${file} failed:\n${output}`);
  return JSON.parse(stdout.trimEnd().split('\n').at(-1));
}

function report(rounds) {
  console.log('CPU time per operation; ratios are new to old, and old to old once more\n');
  console.log(
    '| path | old, us | new, us | new / old | old / old, from to |\n|---|---|---|---|---|',
  );
  for (const path of Object.keys(rounds[0].now)) {
    const all = (ask) => rounds.map(ask).sort((a, b) => a - b);
    const median = (values) => values[values.length >> 1];
    const newUs = median(all(({ now }) => now[path])).toPrecision(3);
    if (!(path in rounds[0].old)) {
      console.log(`| ${path} | absent | ${newUs} | | |`);
      continue;
    }
    const ratio = median(all(({ old, now, again }) => (2 * now[path]) / (old[path] + again[path])));
    const itself = all(({ old, again }) => again[path] / old[path]);
    const [least, most] = [itself[0], itself.at(-1)];
    const cells = [
      path,
      median(all(({ old }) => old[path])).toPrecision(3),
      newUs,
      `${ratio.toFixed(2)}${ratio > Math.max(most, 1 / least) ? ' (slower)' : ''}`,
      `${least.toFixed(2)} to ${most.toFixed(2)}`,
    ];
    console.log(`| ${cells.join(' | ')} |`);
  }
}
