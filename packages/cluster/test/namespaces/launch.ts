/** Builds run.ts, and starts it in new user, network and PID namespaces. It needs no privileges. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
// @boundaries-ignore how programs are built is decided once, at the root
import program from '../../../../scripts/build/program.ts';
import type { Kind } from './node.ts';

const FAULT_NAMES = [
  'silent-leader',
  'paused-leader',
  'broken-link',
  'one-way-link',
  'ring',
  'distant-leader',
] as const;
export type FaultName = (typeof FAULT_NAMES)[number];

export interface RunOptions {
  readonly faults: readonly FaultName[];
  /** The least duration of each. */
  readonly seconds: number;
}

/** The longest waits during one fault, in milliseconds. */
export interface FaultReport {
  readonly fault: FaultName;
  readonly members: Record<Kind, number>;
  readonly client: Record<Kind, number>;
}

export interface RunReport {
  readonly faults: readonly FaultReport[];
  /** The length of the history, which is linearizable. */
  readonly operations: number;
}

/** `npm run faults` bundles this file, which preserves `import.meta.url` but not `dirname`. */
const SOURCE = join(dirname(fileURLToPath(import.meta.url)), 'run.ts');
const UNSHARE = ['--user', '--map-root-user', '--net', '--pid', '--mount-proc', '--kill-child'];
const ENVIRONMENT = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin:/sbin` };
/** By program: its Debian package. */
const PROGRAMS = {
  ip: 'iproute2',
  nft: 'nftables',
  vde_switch: 'vde-switch',
  wirefilter: 'vde-wirefilter',
};

function succeeds(command: string, ...args: string[]): boolean {
  return spawnSync(command, args, { env: ENVIRONMENT, stdio: 'ignore' }).status === 0;
}

export function canCreateNamespaces(): boolean {
  return succeeds('unshare', ...UNSHARE, 'test', '-w', '/dev/net/tun');
}

export function missingPackages(): string[] {
  const isMissing = ([name]: [string, string]): boolean =>
    !succeeds('sh', '-c', `command -v ${name}`);
  return Object.entries(PROGRAMS)
    .filter(isMissing)
    .map(([, debian]) => debian);
}

/** The entry point of `npm run faults`. Without names, it runs every fault. */
export async function run(
  { names, seconds, rounds }: { names: readonly FaultName[]; seconds: number; rounds: number },
  signal: AbortSignal,
): Promise<RunReport> {
  const unknown = names.find((name) => !FAULT_NAMES.includes(name));
  if (unknown !== undefined) {
    throw new RangeError(`There is no fault '${unknown}'. The faults: ${FAULT_NAMES.join(', ')}.`);
  }
  if (!canCreateNamespaces()) {
    throw new Error('This needs Linux, with `unshare --user --net` allowed and /dev/net/tun.');
  }
  const missing = missingPackages();
  if (missing.length > 0) throw new Error(`First run: apt-get install ${missing.join(' ')}`);
  const round = names.length > 0 ? names : FAULT_NAMES;
  return runFaults({ faults: Array.from({ length: rounds }, () => round).flat(), seconds }, signal);
}

/** Rejects if a caller makes no progress, or if the history is not linearizable. */
export async function runFaults(options: RunOptions, signal?: AbortSignal): Promise<RunReport> {
  const directory = mkdtempSync(join(tmpdir(), 'ds-faults-'));
  try {
    await build(program({ run: SOURCE }, directory));
    const command = [
      process.execPath,
      join(directory, 'run.mjs'),
      directory,
      JSON.stringify(options),
    ];
    const child = spawn('unshare', [...UNSHARE, ...command], {
      // The program is bundled, and needs no hooks.
      env: { ...ENVIRONMENT, NODE_OPTIONS: '' },
      killSignal: 'SIGKILL',
      ...(signal && { signal }),
    });
    const [output, log, [code]] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'close'),
    ]);
    if (code !== 0) throw new Error(`the run failed:\n${log}`);
    return JSON.parse(output);
  } finally {
    rmSync(directory, { recursive: true, force: true, maxRetries: 10 });
  }
}
