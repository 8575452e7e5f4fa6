// The shared runner of `soak` and `planted`, which call `run(options)` of a package's test/soak.ts
// or test/planted.ts (see docs/testing.md). A file that exports a list `scenarios` also receives
// the one that `--scenario` selects, as the second argument.
//
// The file is loaded from source, so no build is needed. With `--dist`, a soak uses the built
// packages instead.
import { existsSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { build } from '../setup/build.mjs';
import { Progress } from '../setup/progress.mjs';
import { Stop } from '../setup/stop.mjs';
import { members } from '../setup/workspace.mjs';
import { loadWithHooks } from '../testing/load-run.mjs';
import { startRecording } from '../testing/soak-table.mjs';
import { startSoakWorkers } from '../testing/soak-workers.mjs';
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
  const { member, json, dist, record, seeds, minutes, firstSeed, scenario, workers } = parse(
    name,
    defaultSeeds,
    defaultFirstSeed,
    args,
  );
  const recording = record ? startRecording(member.name, scenario) : undefined;
  const file = join(member.dir, 'test', `${name}.ts`);
  if (dist && patchesSources) console.error('Ignoring --dist: bugs are planted in the sources.');
  else if (dist) await build([member.manifest.name]);
  const module = patchesSources
    ? await loadWithHooks(file)
    : await startSoakWorkers(file, dist, workers);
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
    ...outcome,
  };
  progress.end(passed(result));
  if (json) console.log(JSON.stringify(result));
  else report(result);
  if (interrupt.signal.aborted) return INTERRUPTED;
  if (passed(result)) recording?.finish(result);
  return passed(result) ? 0 : 1;
}

function parse(name, defaultSeeds, defaultFirstSeed, args) {
  const known = [...members('packages'), ...members('apps')].filter(({ dir }) =>
    existsSync(join(dir, 'test', `${name}.ts`)),
  );
  const usage = `usage: npm run ${name} -- PACKAGE [--seeds N] [--first-seed N] [--scenario NAME] [--dist] [--json]${name === 'soak' ? ' [--minutes N] [--workers N] [--record]' : ''}`;
  const list = `Packages with a test/${name}.ts: ${known.map((m) => m.name).join(', ') || 'none'}.`;
  if (args.length === 0 || args.includes('--help')) throw new Stop(`${usage}\n${list}`);
  let parsed;
  try {
    parsed = parseArgs({
      args,
      allowPositionals: true,
      options: {
        seeds: { type: 'string' },
        ...(name === 'soak' && {
          minutes: { type: 'string' },
          workers: { type: 'string' },
          record: { type: 'boolean' },
        }),
        'first-seed': { type: 'string', default: String(defaultFirstSeed) },
        scenario: { type: 'string' },
        dist: { type: 'boolean', default: false },
        json: { type: 'boolean', default: false },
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
  const cores = String(availableParallelism());
  const workers = wholeNumber('--workers', values.workers ?? cores, 1);
  return {
    member,
    workers: minutes ? workers : Math.min(workers, seeds),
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
