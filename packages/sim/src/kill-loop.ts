/**
 * Kills a real process with real files by kill -9. The process writes, notes which batches were
 * acknowledged, is killed at any moment, even during recovery, and is started again. After each
 * kill this loop opens the store and compares it with the notes. Unlike the trials of
 * `@ds/sim/engines` this is not a simulation: a failure may not come again when you repeat it.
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

export interface KillLoopOptions<Store extends KeyValueStore = KeyValueStore> {
  /** The path of a JavaScript file, which calls {@link writeUntilKilled} and does nothing else. */
  readonly program: string;
  /** An existing directory for the store and the notes. */
  readonly folder: string;
  readonly kills: number;
  /** Determines when to kill. Where the process is at that moment is still random. */
  readonly seed: number;
  /** Opens the store as the program does, to look at it. */
  open(directory: string): Promise<Store>;
  /** The engine's own check; throws, or rejects with, what it finds. */
  verify?(store: Store): unknown;
  /** Ends it before the next kill, with the signal's reason. */
  readonly signal?: AbortSignal;
  progress?(text: string): void;
}

export interface KillLoopResult {
  readonly kills: number;
  /** How many of the kills came before the process had opened the store. */
  readonly killsWhileOpening: number;
  /** Batches that were acknowledged, or written at least. */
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
 * Kills the program so many times.
 * @throws {SimulationError} `SIM_ENGINE_BROKEN` when something acknowledged is gone, a batch is
 *   torn, or the store does not open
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
      // Now and then two kills in a row, without a successful recovery in between.
      if (kill % 3 !== 2 || kill === kills)
        batches = await verifyStore(options, lastAcknowledged(notes));
    } catch (cause) {
      const reason = cause instanceof Error ? cause.message : String(cause);
      throw new SimulationError('SIM_ENGINE_BROKEN', `kill ${kill}: ${reason}`, { seed, cause });
    }
    progress?.(`${kill} of ${kills} kills`);
  }
  return { kills, killsWhileOpening, batches };
}

/**
 * Adds kills to the result of a soak: one for each seed, 60 at most. A failure is reported for the
 * soak's first seed.
 */
export async function soakWithKills<Store extends KeyValueStore>(
  swept: SoakResult,
  soaked: SoakOptions,
  options: Omit<KillLoopOptions<Store>, 'kills' | 'seed' | 'signal' | 'progress'>,
): Promise<SoakResult> {
  argument('soakWithKills: what the soak has found', swept, object<SoakResult>('an object'));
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
 * The whole program that a {@link killLoop} kills: opens the store in the directory that it is
 * handed, continues after the last batch there, and writes until it is killed; some batches
 * durable, some not, eight at a time. Never resolves; rejects when the store fails.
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
      // Writes that are not durable never wait for anything, so let the rest of the program run.
      if (!durable) await new Promise(setImmediate);
    }
  };
  try {
    await Promise.all(Array.from({ length: WRITERS }, write));
  } finally {
    closeSync(acknowledged);
  }
}

/** The memory that this process has in use once everything unused is collected, in bytes. */
export function memoryInUse(): number {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

/** When to kill: so long after opening began, or after so many batches. */
type KillPoint = { readonly openingMs: number } | { readonly acknowledged: number };

function drawKillPoint(random: Random, kill: number): KillPoint {
  return kill % 3 === 0
    ? { openingMs: drawInteger(random, 0, LONGEST_OPENING_MS) }
    : { acknowledged: drawInteger(random, 1, MAX_ACKNOWLEDGED) };
}

/** Runs the program and kills it; says whether it had opened the store. */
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
    throw new Violation(`the program ended by itself, with code ${child.exitCode}`);
  }
  return hadOpened;
}

/** The newest batch that was acknowledged; -1 for none. */
function lastAcknowledged(notes: string): number {
  // A kill may cut the last line.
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
