/**
 * Crash test with a real process and real files. A child process writes batches and logs each
 * acknowledgement. It is killed with SIGKILL at random points, including during recovery, and
 * restarted. Between kills the loop compares the store with the acknowledgement log. Unlike
 * `@ds/sim/engines`, this is not deterministic: a failure may not reproduce.
 */
import { spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import {
  argument,
  signal as aSignal,
  callable,
  checkOptions,
  type Fields,
  messageOf,
  name,
  number,
  object,
  required,
} from '@ds/internal';
import type { KeyValueStore } from '@ds/storage';
import { batchOf, checkBatches } from './engines/numbered-batch.ts';
import { stepsIn, Violation } from './engines/oracle.ts';
import { SimulationError } from './errors.ts';
import { drawInteger, type Random, seededRandom } from './kernel/random.ts';
import type { SoakOptions, SoakResult } from './runner/soak.ts';
import { SOAK } from './validators.ts';

/** The options of {@link killLoop}. */
export interface KillLoopOptions<Store extends KeyValueStore = KeyValueStore> {
  /** Path of a JavaScript file that only calls {@link writeUntilKilled}. */
  readonly program: string;
  /** An existing directory for the store and the acknowledgement log. */
  readonly folder: string;
  /** How often to start and kill the program. */
  readonly kills: number;
  /** Seeds the kill points. The exact state of the process at each still depends on timing. */
  readonly seed: number;
  /** Opens the store for verification, with the same options as the program. */
  open(directory: string): Promise<Store>;
  /** The engine's own integrity check. Throws or rejects on failure. */
  verify?(store: Store): unknown;
  /** Aborts the loop before the next kill, with the signal's reason. */
  readonly signal?: AbortSignal;
  /** Receives a short progress message periodically. */
  progress?(text: string): void;
}

/** The result of {@link killLoop}. */
export interface KillLoopResult {
  /** Number of kills. */
  readonly kills: number;
  /** Number of kills that hit before the process had opened the store. */
  readonly killsWhileOpening: number;
  /** Number of batches in the store at the end, acknowledged or not. */
  readonly batches: number;
}

const TRIAL = { program: required(name), folder: required(name), open: required(callable) };
const KILL_LOOP: Fields<KillLoopOptions> = {
  ...TRIAL,
  kills: required(number(0)),
  seed: required(number(0)),
  verify: callable,
  signal: aSignal,
  progress: callable,
};

const WRITERS = 8;
const DURABLE_EVERY = 3;
const MAX_ACKNOWLEDGED = 150;
const LONGEST_OPENING_MS = 12;
const MAX_KILLS_PER_SOAK = 60;

/**
 * Starts and kills the program `kills` times.
 * @throws {SimulationError} `SIM_ENGINE_BROKEN` if an acknowledged batch is lost, a batch is torn,
 *   or the store fails to open
 */
export async function killLoop<Store extends KeyValueStore>(
  options: KillLoopOptions<Store>,
): Promise<KillLoopResult> {
  checkOptions<object>('killLoop', options, KILL_LOOP);
  const { folder, kills, seed, signal, progress } = options;
  const random = seededRandom(seed, 'kills');
  const notes = join(folder, 'acknowledged');
  rmSync(storeIn(folder), { recursive: true, force: true });
  writeFileSync(notes, '');
  let killsWhileOpening = 0;
  let batches = 0;
  for (let kill = 1; kill <= kills; kill += 1) {
    signal?.throwIfAborted();
    try {
      const hadOpened = await writeAndKill(options, notes, drawKillPoint(random, kill));
      if (!hadOpened) killsWhileOpening += 1;
      // Skip every third check, so that some kills follow each other without a clean recovery.
      if (kill % 3 !== 2 || kill === kills)
        batches = await verifyStore(options, lastAcknowledged(notes));
    } catch (cause) {
      const reason = messageOf(cause);
      throw new SimulationError('SIM_ENGINE_BROKEN', `kill ${kill}: ${reason}`, { seed, cause });
    }
    progress?.(`${kill} of ${kills} kills`);
  }
  return { kills, killsWhileOpening, batches };
}

/**
 * Runs a kill loop and merges it into a soak result, with one kill per seed up to 60. A failure is
 * attributed to the soak's first seed.
 */
export async function soakWithKills<Store extends KeyValueStore>(
  swept: SoakResult,
  soaked: SoakOptions,
  options: Omit<KillLoopOptions<Store>, 'kills' | 'seed' | 'signal' | 'progress'>,
): Promise<SoakResult> {
  argument('soakWithKills: the soak result', swept, object<SoakResult>('an object'));
  const { firstSeed, seeds, signal, progress } = checkOptions('soakWithKills', soaked, SOAK);
  checkOptions<object>('soakWithKills', options, { ...TRIAL, verify: callable });
  if (signal.aborted) return swept;
  try {
    const kills = Math.min(MAX_KILLS_PER_SOAK, seeds);
    const done = await killLoop({ ...options, kills, seed: firstSeed, signal, progress });
    const { killsWhileOpening, batches } = done;
    const coverage = { ...swept.coverage, kills, killsWhileOpening, killedBatches: batches };
    return { ...swept, coverage };
  } catch (error) {
    if (signal.aborted) return swept;
    if (!(error instanceof SimulationError)) throw error;
    return { ...swept, failed: [...swept.failed, { seed: firstSeed, message: error.message }] };
  }
}

/**
 * The child program of {@link killLoop}. Opens the store in the directory given on the command
 * line, resumes after its last batch, and writes a mix of durable and non-durable batches from
 * eight concurrent writers until killed. Never resolves; rejects if the store fails.
 */
export async function writeUntilKilled(
  open: (directory: string) => Promise<KeyValueStore>,
): Promise<void> {
  argument('writeUntilKilled: open', open, callable);
  const [directory = 'store', notes = 'acknowledged'] = process.argv.slice(2);
  const acknowledged = openSync(notes, 'a');
  process.stdout.write('opening\n');
  const store = await open(directory);
  let next = stepsIn(store);
  process.stdout.write('opened\n');
  const write = async (): Promise<void> => {
    for (;;) {
      const index = next++;
      const durable = index % DURABLE_EVERY === 0;
      await store.write(batchOf(index), { durable });
      writeSync(acknowledged, `${index}\n`);
      process.stdout.write('done\n');
      // Non-durable writes never wait for I/O, so yield to the event loop.
      if (!durable) await new Promise(setImmediate);
    }
  };
  try {
    await Promise.all(Array.from({ length: WRITERS }, write));
  } finally {
    closeSync(acknowledged);
  }
}

/** Returns the memory in use by this process after a full garbage collection, in bytes. */
export function memoryInUse(): number {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

/** When to kill: a delay after opening starts, or a number of acknowledged batches. */
type KillPoint = { readonly openingMs: number } | { readonly acknowledged: number };

function drawKillPoint(random: Random, kill: number): KillPoint {
  return kill % 3 === 0
    ? { openingMs: drawInteger(random, 0, LONGEST_OPENING_MS) }
    : { acknowledged: drawInteger(random, 1, MAX_ACKNOWLEDGED) };
}

/** Runs and kills the program. Resolves to whether it had opened the store. */
async function writeAndKill<Store extends KeyValueStore>(
  { program, folder }: KillLoopOptions<Store>,
  notes: string,
  moment: KillPoint,
): Promise<boolean> {
  const child = spawn(process.execPath, [program, storeIn(folder), notes], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = new Promise((resolve) => child.once('close', resolve));
  let hadOpened = false;
  let seen = 0;
  for await (const line of createInterface({ input: child.stdout })) {
    if (line === 'opening' && 'openingMs' in moment) {
      setTimeout(() => child.kill('SIGKILL'), moment.openingMs);
    } else if (line === 'opened') hadOpened = true;
    else if (line === 'done') seen += 1;
    if ('acknowledged' in moment && seen === moment.acknowledged) child.kill('SIGKILL');
  }
  await ended;
  if (child.signalCode !== 'SIGKILL') {
    throw new Violation(`the program exited with code ${child.exitCode} before it was killed`);
  }
  return hadOpened;
}

/** Returns the index of the newest acknowledged batch, or -1. */
function lastAcknowledged(notes: string): number {
  // A kill may truncate the last line.
  const lines = readFileSync(notes, 'utf8').split('\n').slice(0, -1);
  return Math.max(-1, ...lines.map(Number));
}

async function verifyStore<Store extends KeyValueStore>(
  { folder, open, verify }: KillLoopOptions<Store>,
  acknowledged: number,
): Promise<number> {
  const store = await open(storeIn(folder));
  try {
    const batches = checkBatches(store, acknowledged);
    await verify?.(store);
    return batches;
  } finally {
    await store.close();
  }
}

function storeIn(folder: string): string {
  return join(folder, 'store');
}
