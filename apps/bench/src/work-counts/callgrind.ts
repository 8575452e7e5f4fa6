/**
 * Counts the machine instructions and allocated bytes of each operation of a group, with valgrind's
 * callgrind. Other load on the machine does not change them.
 *
 * Garbage collection, compilation, the kernel, waits and cache misses are not counted.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Report } from './windows.ts';

/** The work of one operation: the medians of a row's windows. */
export interface Work {
  readonly instructions: number;
  readonly bytes: number;
}

const V8_FLAGS = [
  // One thread, and fixed seeds.
  ...['--predictable', '--hash-seed=1', '--random-seed=1'],
  ...['--expose-gc', '--no-flush-bytecode', '--no-short-builtin-calls'],
  // The young generation holds all windows of a row, so that none includes a collection.
  ...['--min-semi-space-size=64', '--max-semi-space-size=64', '--initial-old-space-size=1024'],
];

/** The warm-up is not instrumented, which is much quicker. */
const CALLGRIND_FLAGS = [
  '-q',
  '--tool=callgrind',
  '--instr-atstart=no',
  '--dump-before=uv_os_getpriority',
];

/** vgdb needs valgrind's environment, because both derive the place of their pipes from `TMPDIR`. */
const ENV = { PATH: process.env.PATH };

/**
 * @param program a file that passes its argument, a folder, to `runGroup`
 * @returns the work by the name of the row
 */
export async function countWork(program: string): Promise<Map<string, Work>> {
  const folder = mkdtempSync(join(tmpdir(), 'work-counts-'));
  const counts = join(folder, 'counts');
  const node = [process.execPath, ...V8_FLAGS, '--no-warnings', program, folder];
  const child = spawn('valgrind', [...CALLGRIND_FLAGS, `--callgrind-out-file=${counts}`, ...node], {
    env: ENV,
    stdio: ['pipe', 'pipe', 'inherit'],
  });

  // A window starts with one dump and ends with the next, so every second file holds a window.
  let dumps = 0;
  const nextWindow = (): number => {
    dumps += 2;
    return Number(/^totals: (\d+)/m.exec(readFileSync(`${counts}.${dumps}`, 'latin1'))![1]);
  };

  const rows = new Map<string, Work>();
  const readReports = async (): Promise<void> => {
    for await (const line of createInterface({ input: child.stdout })) {
      const report: Report = JSON.parse(line);
      if (report === 'warm') {
        execFileSync('vgdb', [`--pid=${child.pid}`, 'instrumentation', 'on'], {
          env: ENV,
          stdio: 'ignore',
        });
      } else {
        const { name, operations, bytes } = report;
        const instructions = median(bytes.map(nextWindow)) / operations;
        rows.set(name, { instructions, bytes: median(bytes) / operations });
      }
      child.stdin.write('.');
    }
  };

  try {
    const [[code]] = await Promise.all([once(child, 'exit'), readReports()]);
    if (code !== 0) throw new Error(`${program} exited with ${code}`);
    return rows;
  } finally {
    child.kill();
    rmSync(folder, { recursive: true, force: true });
  }
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1]!;
}
