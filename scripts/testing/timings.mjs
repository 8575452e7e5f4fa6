// Tells where the time of the last test runs went: by kind of test, by package, and by file.
//
// usage: node timings.mjs [--write]   (--write replaces docs/test-times.md)
import { writeFileSync } from 'node:fs';
import { availableParallelism, cpus } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { members, ROOT } from '../setup/workspace.mjs';
import { readReport } from './report.mjs';

/** @typedef {{ name: string, tier: string, durationMs?: number, cpuMs?: number }} Timing */

const SLOWEST_FILES = 30;
const PAGE = 'docs/test-times.md';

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
 * @returns {string} two tables for a terminal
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
  ].join('\n');
}

/**
 * @param {Timing[]} files
 * @param {string} conditions the date and hardware, and what the run left out
 * @returns {string} Markdown
 */
export function timingsPage(files, conditions) {
  const seconds = (ms) => Math.round(ms / 1_000).toLocaleString('en-US');
  const table = (column, rows) =>
    [
      `| ${column} | CPU (s) | Elapsed (s) |`,
      '|---|--:|--:|',
      ...rows.map(
        ({ name, cpuMs, durationMs }) => `| ${name} | ${seconds(cpuMs)} | ${seconds(durationMs)} |`,
      ),
    ].join('\n');
  const blocks = [
    '# Test times',
    'This page shows where the tests spend their time. To regenerate it, run `.ci/run` and then `node scripts/testing/timings.mjs --write`.',
    `It covers ${files.length.toLocaleString('en-US')} test files. ${conditions}`,
    'The tables are sorted by CPU time, which on Linux includes the child processes that a test waits for. Files run side by side, so their elapsed times add up to more than that of the run. The installs, builds and checks before the tests are not counted.',
    '## By kind of test',
    table('Kind', [...totals(files, kindOf), ...totals(files, () => '**all**')]),
    '## By package',
    table('Package', totals(files, memberOf)),
    '## The slowest files',
    table('File', slowest(files)),
  ];
  return `${blocks.join('\n\n')}\n`;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const { values } = parseArgs({ options: { write: { type: 'boolean' } } });
  const dirs = [...members('packages'), ...members('apps')].map(({ dir }) => dir);
  const files = [join(ROOT, 'scripts'), ...dirs].flatMap((dir) =>
    ['quick', 'release'].flatMap((tier) =>
      (readReport(dir, tier)?.files ?? []).map((file) => ({ ...file, tier })),
    ),
  );
  if (values.write) {
    if (files.length === 0) throw new Error('there are no test reports; run .ci/run first');
    const date = new Date().toISOString().slice(0, 10);
    const machine = `${availableParallelism()} cores (${cpus()[0].model}) with Node ${process.versions.node}`;
    const isPartial = ['quick', 'release'].some((tier) =>
      members('packages').some(({ dir }) => readReport(dir, tier) === undefined),
    );
    const caveat = isPartial ? ' The run was partial: some packages lack a tier.' : '';
    writeFileSync(
      join(ROOT, PAGE),
      timingsPage(files, `It was generated on ${date}, on ${machine}.${caveat}`),
    );
    console.log(`wrote ${PAGE}.${caveat}`);
  } else console.log(formatTimings(files));
}
