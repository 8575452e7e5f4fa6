// Tells where the time of the last test runs went: by kind of test, and by file.
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { members, ROOT } from '../setup/workspace.mjs';
import { readReport } from './report.mjs';

/** @typedef {{ name: string, tier: string, durationMs?: number, cpuMs?: number }} Timing */

const SLOWEST_FILES = 20;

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

/**
 * @param {Timing[]} files
 * @returns {string} two tables, each sorted by CPU time. Files run side by side, so their elapsed
 *   times add up to more than that of the run.
 */
export function formatTimings(files) {
  const kinds = new Map();
  for (const { name, tier, durationMs = 0, cpuMs = 0 } of files) {
    const kind = tier === 'quick' ? 'quick tier' : KINDS.find(([, path]) => path.test(name))[0];
    const sum = kinds.get(kind) ?? { name: kind, durationMs: 0, cpuMs: 0 };
    kinds.set(kind, {
      name: kind,
      durationMs: sum.durationMs + durationMs,
      cpuMs: sum.cpuMs + cpuMs,
    });
  }
  return [
    ...table('minutes by kind of test', [...kinds.values()], 60_000),
    '',
    ...table('seconds of the slowest files', files, 1_000).slice(0, 1 + SLOWEST_FILES),
  ].join('\n');
}

/**
 * @param {string} title
 * @param {Omit<Timing, 'tier'>[]} rows
 * @param {number} unitMs
 */
function table(title, rows, unitMs) {
  const cell = (ms = 0) => (ms / unitMs).toFixed(1).padStart(8);
  const sorted = rows.toSorted((a, b) => (b.cpuMs ?? 0) - (a.cpuMs ?? 0));
  return [
    `     CPU  elapsed  ${title}`,
    ...sorted.map(({ name, cpuMs, durationMs }) => `${cell(cpuMs)} ${cell(durationMs)}  ${name}`),
  ];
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
