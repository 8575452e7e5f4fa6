/** The `salvage DIRECTORY TARGET` command line of the engines. */
import { inspect } from 'node:util';
import type { SalvageReport } from './engine/salvage-report.ts';
import { printLines, reportFailure } from './node-inspect.ts';
import type { Key } from './typed/keys.ts';

/**
 * Runs `salvage` on the paths in the process arguments, and prints its report. The exit code is 0 for
 * a complete copy, 1 for a failure, 2 for invalid arguments, and 3 for a copy with lost ranges.
 * @param flags the engine's own flags, which `salvage` looks up in the process arguments
 * @private
 */
export function runSalvage(
  usage: string,
  salvage: (paths: { directory: string; target: string }) => Promise<SalvageReport>,
  flags: readonly string[] = [],
): void {
  const paths = parsePaths(usage, flags);
  if (paths === undefined) return;

  salvage(paths).then((report) => {
    if (report.lost.length > 0) process.exitCode = 3;
    printLines(describe(report, paths.target));
  }, reportFailure);
}

/** Returns the two paths after the command's name, or prints `usage` and sets the exit code 2. */
export function parsePaths(
  usage: string,
  flags: readonly string[] = [],
): { directory: string; target: string } | undefined {
  const paths = process.argv.slice(3).filter((each) => !flags.includes(each));
  const [directory, target] = paths;
  if (!directory || !target || paths.length > 2 || paths.some((path) => path.startsWith('-'))) {
    console.error(usage);
    process.exitCode = 2;
    return undefined;
  }
  return { directory, target };
}

function* describe(
  { entries, lost, warnings = [] }: SalvageReport,
  target: string,
): Generator<string, void> {
  const noLoss = warnings.length === 0 ? 'nothing was lost' : 'no loss was detected';
  const losses = lost.length === 0 ? noLoss : 'keys in these ranges may be missing or outdated:';
  yield `copied ${entries} entries to ${target}; ${losses}`;
  for (const { gte, lte, typed, reason } of lost) {
    const from = gte === undefined ? 'the first key' : showBound(gte, typed.gte);
    const to = lte === undefined ? 'the last key' : showBound(lte, typed.lte);
    yield `  from ${from} to ${to}: ${reason}`;
  }
  for (const warning of warnings) yield `warning: ${warning}`;
}

/** Never shortened, because neighbouring keys often differ only at their ends. */
function showBound(stored: Uint8Array, typed: Key | undefined): string {
  if (typed === undefined) return `0x${stored.toHex()}`;
  const unlimited = {
    breakLength: Number.POSITIVE_INFINITY,
    maxArrayLength: null,
    maxStringLength: null,
  };
  return inspect(typed, { ...unlimited, compact: true });
}
