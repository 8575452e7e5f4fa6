// The shared runner of `soak` and `planted`, which call `run(options)` of a package's test/soak.ts
// or test/planted.ts (see CONTRIBUTING.md). A file that exports a list `scenarios` also receives
// the one that `--scenario` selects, as the second argument.
//
// The file is loaded from source, so no build is needed. With `--dist`, a soak uses the built
// packages instead.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { register } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { EVIDENCE_PAGE, sourcesHash, withMarks, withSoak } from '../reference/soaks.mjs';
import { build } from '../setup/build.mjs';
import { Progress } from '../setup/progress.mjs';
import { Stop } from '../setup/stop.mjs';
import { members, ROOT } from '../setup/workspace.mjs';
import { soakFor } from '../testing/timed-soak.mjs';

/** The exit code that shells use after a Ctrl-C. */
const INTERRUPTED = 130;

/** The default of `--seeds` in a soak by time, where it is the minimum. */
const DEFAULT_MIN_SEEDS = 20;

/**
 * @template Result what the package's file gives, and when
 * @param {object} command
 * @param {string} command.name
 * @param {number} command.defaultSeeds
 * @param {string[]} command.args
 * @param {(result: Result) => void} command.report prints the result for people
 * @param {(result: Result) => boolean} command.passed
 * @param {number} command.defaultFirstSeed
 * @param {boolean} [command.patchesSources] whether the file needs the module hooks
 * @returns {Promise<number>} the exit code
 */
export async function evidence(command) {
  const { name, defaultSeeds, defaultFirstSeed, args, report, passed, patchesSources } = command;
  const { member, json, dist, record, seeds, minutes, firstSeed, scenario } = parse(
    name,
    defaultSeeds,
    defaultFirstSeed,
    args,
  );
  const sources = sourcesHash(member.name);
  const file = join(member.dir, 'test', `${name}.ts`);
  if (dist && patchesSources) console.error('Ignoring --dist: bugs are planted in the sources.');
  else if (dist) await build([member.manifest.name]);
  const module = patchesSources ? await loadWithHooks(file) : await load(file, dist);
  if (scenario !== undefined && !module.scenarios.includes(scenario)) {
    await module.close();
    const list = module.scenarios.join(', ') || 'none';
    throw new Stop(`${member.name} has no scenario '${scenario}'. Its scenarios: ${list}.`);
  }
  const progress = new Progress(`${name} ${member.name}, seeds ${firstSeed} and on`);
  const startMs = performance.now();
  const interrupt = new AbortController();
  const onSignal = () => interrupt.abort(new Stop('Interrupted.'));
  process.once('SIGINT', onSignal).once('SIGTERM', onSignal);
  const options = {
    seeds,
    firstSeed,
    signal: interrupt.signal,
    progress: (/** @type {string} */ text) => progress.update(text),
  };
  const runRound = (/** @type {typeof options} */ round) => module.run(round, scenario);
  const running = minutes ? soakFor(minutes * 60_000, options, runRound) : runRound(options);
  const outcome = await running.finally(module.close);
  const result = {
    package: member.name,
    date: new Date().toISOString(),
    seconds: (performance.now() - startMs) / 1_000,
    firstSeed,
    sources,
    ...outcome,
  };
  progress.end(passed(result));
  if (json) console.log(JSON.stringify(result));
  else report(result);
  if (interrupt.signal.aborted) return INTERRUPTED;
  if (record && name === 'soak' && passed(result)) {
    recordSoak({ name: member.name, scenario, seeds: result.seeds, hash: sources });
  }
  return passed(result) ? 0 : 1;
}

/** @param {Parameters<typeof withSoak>[1]} soak */
function recordSoak(soak) {
  const file = join(ROOT, EVIDENCE_PAGE);
  const before = readFileSync(file, 'utf8');
  const after = withSoak(before, soak);
  if (after === before)
    console.error(
      `${EVIDENCE_PAGE} is unchanged: it has this result, or no row for exactly this scenario.`,
    );
  writeFileSync(file, withMarks(after));
}

function parse(name, defaultSeeds, defaultFirstSeed, args) {
  const known = [...members('packages'), ...members('apps')].filter(({ dir }) =>
    existsSync(join(dir, 'test', `${name}.ts`)),
  );
  const usage = `usage: npm run ${name} -- PACKAGE [--seeds N] [--first-seed N] [--scenario NAME] [--dist] [--json]${name === 'soak' ? ' [--minutes N] [--record]' : ''}`;
  const list = `Packages with a test/${name}.ts: ${known.map((m) => m.name).join(', ') || 'none'}.`;
  if (args.length === 0 || args.includes('--help')) throw new Stop(`${usage}\n${list}`);
  let parsed;
  try {
    parsed = parseArgs({
      args,
      allowPositionals: true,
      options: {
        seeds: { type: 'string' },
        ...(name === 'soak' && { minutes: { type: 'string' } }),
        'first-seed': { type: 'string', default: String(defaultFirstSeed) },
        scenario: { type: 'string' },
        dist: { type: 'boolean', default: false },
        json: { type: 'boolean', default: false },
        record: { type: 'boolean' },
      },
    });
  } catch (error) {
    // Node's second sentence explains how to pass a text that begins with a dash.
    throw new Stop(`${error.message.split('. ')[0]}.\n${usage}\n${list}`);
  }
  const { values, positionals } = parsed;
  const member = known.find((candidate) => candidate.name === positionals[0]);
  if (!member || positionals.length > 1) {
    const wrong =
      positionals.length === 1
        ? `There is no package '${positionals[0]}' with a test/${name}.ts.`
        : 'Name one package.';
    throw new Stop(`${wrong}\n${usage}\n${list}`);
  }

  const minutes = values.minutes === undefined ? undefined : Number(values.minutes);
  if (minutes !== undefined && !(minutes > 0 && Number.isFinite(minutes))) {
    throw new Stop(`--minutes must be a positive number, got '${values.minutes}'.`);
  }
  const seedsText = values.seeds ?? String(minutes ? DEFAULT_MIN_SEEDS : defaultSeeds);
  const seeds = wholeNumber('--seeds', seedsText, 1);
  const firstSeed = wholeNumber('--first-seed', values['first-seed'], 0);
  return {
    member,
    json: values.json,
    dist: values.dist,
    record: values.record,
    minutes,
    seeds,
    firstSeed,
    scenario: values.scenario,
  };
}

export function wholeNumber(option, text, least) {
  const number = Number(text);
  if (text.trim() !== '' && Number.isSafeInteger(number) && number >= least) return number;
  throw new Stop(`${option} must be an integer of at least ${least}, got '${text}'.`);
}

/**
 * Sagas and queues store the stack of an error, so its length decides when a simulated disk fills.
 * The bundle's path differs between processes, and Node's own frames between its versions.
 * @param {Error} error
 * @param {NodeJS.CallSite[]} sites
 */
function stackWithoutPaths(error, sites) {
  const own = sites.filter((site) => !site.getFileName()?.startsWith('node:'));
  const names = own.map((site) => site.getFunctionName() ?? '<anonymous>');
  return [Error.prototype.toString.call(error), ...names].join('\n    at ');
}

/**
 * Bundles and imports a TypeScript module. Loading it module by module, as vitest does, makes
 * cross-module calls slower and a long simulation 50% slower.
 */
export async function load(file, dist) {
  const { build } = await import('vite');
  const conditions = [...(dist ? [] : ['@ds/source']), 'module', 'node', 'import', 'default'];
  const outDir = join(ROOT, '.ds', 'evidence', String(process.pid));
  const remove = () => rm(outDir, { recursive: true, force: true });
  try {
    await build({
      configFile: false,
      root: ROOT,
      logLevel: 'error',
      ssr: { noExternal: true, resolve: { conditions } },
      build: {
        ssr: file,
        outDir,
        minify: false,
        rolldownOptions: { output: { entryFileNames: 'run.mjs' } },
      },
      plugins: [{ name: 'evidence', resolveId: { order: 'pre', handler: leaveOut }, transform }],
    });
    return { ...(await importRun(join(outDir, 'run.mjs'), file)), close: remove };
  } catch (error) {
    await remove();
    throw error;
  }
}

/** Imports a TypeScript module through the hooks of the tests, which can patch what it imports. */
async function loadWithHooks(file) {
  const data = { conditions: ['@ds/source'] };
  register('../testing/typescript-hooks.mjs', import.meta.url, { data });
  return { ...(await importRun(file, file)), close: async () => {} };
}

async function importRun(path, source) {
  Error.prepareStackTrace = stackWithoutPaths;
  const { run, scenarios = [] } = await import(pathToFileURL(path).href);
  if (typeof run !== 'function') throw new Stop(`${source} exports no function named run.`);
  return { run, scenarios };
}

/** Keeps installed dependencies external, because some cannot be bundled. */
async function leaveOut(source, importer, options) {
  if (/^(\.|\/|node:)/.test(source)) return null;
  const found = await this.resolve(source, importer, { ...options, skipSelf: true });
  const isInstalled = found !== null && /[\\/]node_modules[\\/]/.test(found.id);
  return isInstalled ? { id: pathToFileURL(found.id).href, external: true } : null;
}

/** Preserves each module's `import.meta.url`, so that it still finds its sibling files. */
function transform(code, id) {
  const isOurs = /[\\/](packages|apps)[\\/]/.test(id);
  if (!isOurs || !code.includes('import.meta.url')) return null;
  return code.replaceAll('import.meta.url', JSON.stringify(pathToFileURL(id).href));
}
