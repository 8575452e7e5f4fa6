#!/usr/bin/env node
/**
 * `npm run demo`: the program. Puts the parts together, and takes them apart again whatever
 * happens: an end, a failure, Ctrl-C or SIGTERM all go through the same `close`.
 *
 * Exit codes: 0 shown; 1 a record was lost; for the others see `play`.
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { DemoError, play, type Terminal } from '@ds/demo';
import { CleanupStack } from './cleanup-stack.ts';
import { openDashboard } from './dashboard.ts';
import { loadCities } from './data-set.ts';
import { EventLog } from './event-log.ts';
import { HELP, OPTIONS, type Options } from './options.ts';
import { type Outcome, outcomeOf, succeeded } from './outcome.ts';
import { Narration } from './narration.ts';
import { Supervisor } from './supervisor.ts';
import { requireStrace } from './sync-count.ts';

const NODES = 3;
const NEEDED_BYTES = 400 * 2 ** 20;
const here = fileURLToPath(new URL('.', import.meta.url));

/** Also after a failure or a signal, all that was opened is closed before it resolves. */
async function run(options: Options, terminal: Terminal): Promise<number> {
  const narration = new Narration(process.stdout);
  const cleanup = new CleanupStack();
  const interrupted = terminal.interrupted.then(() => Promise.reject(terminal.signal.reason));
  try {
    const outcome = await Promise.race([demo(options, narration, cleanup), interrupted]);
    // From here on Ctrl-C is the normal end, and the verdict stands.
    if (staysUp(options)) await terminal.interrupted;
    return succeeded(outcome) ? 0 : 1;
  } finally {
    narration.clear();
    await cleanup.close();
  }
}

/** strace tells its counts when the processes end, so with `--count-syncs` nothing stays up. */
function staysUp(options: Options): boolean {
  return !options.headless && !options['count-syncs'];
}

async function demo(options: Options, narration: Narration, cleanup: CleanupStack): Promise<Outcome> {
  if (options['count-syncs']) requireStrace();
  const startedAt = performance.now();
  const elapsedMs = (): number => performance.now() - startedAt;
  const directory = await openDirectory(options, cleanup);
  const dataSet = loadCities(options.records ?? Number.POSITIVE_INFINITY);
  const supervisor = new Supervisor({
    size: NODES,
    directory,
    serverFile: options.server ?? join(here, 'server.js'),
    keyFile: writeKey(directory),
    countSyncs: options['count-syncs'],
    dataSet,
    elapsedMs,
    events: new EventLog(elapsedMs),
  });
  await cleanup.add(() => supervisor.close());
  const webDirectory = join(here, 'web');
  const page = await openDashboard(supervisor, webDirectory, options.port);
  await cleanup.add(() => page.close());

  narration.opening(dataSet.records.length, dataSet.name, dataSet.licence);
  narration.dashboard(page.url);
  narration.follow(supervisor);
  await supervisor.start();
  const verdict = await supervisor.run();
  let outcome = outcomeOf(supervisor, dataSet.records.length, verdict);
  if (!staysUp(options)) await supervisor.close();
  if (options['count-syncs']) {
    outcome = { ...outcome, syncs: (await supervisor.cluster.syncs()) ?? {} };
  }
  narration.ending(outcome);
  if (options.json) process.stdout.write(`${JSON.stringify(outcome)}\n`);
  if (staysUp(options)) narration.staying(page.url);
  return outcome;
}

/** A fresh temporary directory that `close` removes, or the one the user wants to keep. */
async function openDirectory(options: Options, cleanup: CleanupStack): Promise<string> {
  const parent = options.data === undefined ? tmpdir() : resolve(options.data);
  mkdirSync(parent, { recursive: true });
  const { bavail, bsize } = statfsSync(parent);
  const freeBytes = bavail * bsize;
  if (freeBytes < NEEDED_BYTES) {
    const [needed, free] = [NEEDED_BYTES, freeBytes].map((bytes) => Math.round(bytes / 2 ** 20));
    throw new DemoError(
      `The demo needs ${needed} MiB in ${parent}, where ${free} MiB are free: ` +
        'choose another place with --data DIR.',
    );
  }
  if (options.data !== undefined) return parent;
  const directory = mkdtempSync(join(parent, 'ds-demo-'));
  await cleanup.add(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** The key by which the nodes know each other; new for each run, readable by this user alone. */
function writeKey(directory: string): string {
  const path = join(directory, 'cluster.key');
  writeFileSync(path, `${randomBytes(32).toString('hex')}\n`, { mode: 0o600 });
  return path;
}

await play({ help: HELP, options: OPTIONS, run });
