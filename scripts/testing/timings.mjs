// Tells where the time of the last test runs went: by kind of test, by package, and by file.
// `.ci/run` prints this at its end.
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { members, ROOT } from '../setup/workspace.mjs';
import { readReport } from './report.mjs';

/** @typedef {{ name: string, tier: string, durationMs?: number, cpuMs?: number }} Timing */

const SLOWEST_FILES = 30;

/** The first pattern that matches the path of a release test gives its kind. */
const KINDS = Object.entries({
  'installs and examples': /^scripts\//,
  'planted bugs': /\/planted[^/]*$/,
  'earlier releases': /^apps\/compat\//,
  browsers: /\/test\/browser\//,
  'outside servers': /\/test\/(nats|postgres|redis|servers)\//,
  simulations: /simulation/,
  applications: /^apps\//,
  conformance: /conformance/,
  'properties and fuzzing': /\/test\/(property|fuzz)\//,
  'other heavy tests': /\.heavy\.test\.ts$/,
  'other slow tests': /./,
});

/** @param {Timing} file */
const kindOf = ({ name, tier }) =>
  tier === 'quick' ? 'quick tier' : KINDS.find(([, path]) => path.test(name))[0];

/** @param {Timing} file */
const memberOf = ({ name }) => /^(scripts|[^/]+\/[^/]+)/.exec(name)[0];

/**
 * @param {Timing[]} files
 * @param {(file: Timing) => string} groupOf
 * @returns {{ name: string, durationMs: number, cpuMs: number }[]} sorted by falling CPU time
 */
function totals(files, groupOf) {
  const groups = new Map();
  for (const file of files) {
    const name = groupOf(file);
    const sum = groups.get(name) ?? { name, durationMs: 0, cpuMs: 0 };
    sum.durationMs += file.durationMs ?? 0;
    sum.cpuMs += file.cpuMs ?? 0;
    groups.set(name, sum);
  }
  return [...groups.values()].sort((a, b) => b.cpuMs - a.cpuMs);
}

/** @param {Timing[]} files */
const slowest = (files) => totals(files, ({ name }) => name).slice(0, SLOWEST_FILES);

/**
 * @param {Timing[]} files
 * @returns {string} three tables for a terminal
 */
export function formatTimings(files) {
  const table = (title, rows, unitMs) => {
    const cell = (ms) => (ms / unitMs).toFixed(1).padStart(8);
    return [
      `     CPU  elapsed  ${title}`,
      ...rows.map(({ name, cpuMs, durationMs }) => `${cell(cpuMs)} ${cell(durationMs)}  ${name}`),
    ];
  };
  return [
    ...table('minutes by kind of test', totals(files, kindOf), 60_000),
    '',
    ...table('seconds of the slowest files', slowest(files), 1_000),
    '',
    ...table('seconds by package', totals(files, memberOf), 1_000),
  ].join('\n');
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const dirs = [...members('packages'), ...members('apps')].map(({ dir }) => dir);
  const files = [join(ROOT, 'scripts'), ...dirs].flatMap((dir) =>
    ['quick', 'release'].flatMap((tier) =>
      (readReport(dir, tier)?.files ?? []).map((file) => ({ ...file, tier })),
    ),
  );
  console.log(formatTimings(files));
}
