#!/usr/bin/env node
/**
 * Entry point of `npm run demo`. Normal exit, failure, Ctrl-C and SIGTERM share one cleanup path.
 *
 * Exit codes: 0 on success, 1 if a record was lost; see `runDemo` for the others.
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { DemoError, runDemo, type Terminal } from '@ds/demo';
import { CleanupStack } from './cleanup-stack.ts';
import { openDashboard } from './dashboard.ts';
import { loadCities } from './data-set.ts';
import { EventLog } from './event-log.ts';
import { Narration } from './narration.ts';
import { HELP, OPTIONS, type Options } from './options.ts';
import { lostNothing, type Outcome, outcomeOf, succeeded } from './outcome.ts';
import { Supervisor } from './supervisor.ts';
import { requireStrace } from './sync-count.ts';

const NODES = 3;
const NEEDED_BYTES = 400 * 2 ** 20;
const here = fileURLToPath(new URL('.', import.meta.url));

/** Closes all resources before it settles, also after a failure or a signal. */
async function run(options: Options, terminal: Terminal): Promise<number> {
  const narration = new Narration(process.stdout);
  const cleanup = new CleanupStack();
  const interrupted = terminal.interrupted.then(() => Promise.reject(terminal.signal.reason));
  try {
    const outcome = await Promise.race([demo(options, narration, cleanup), interrupted]);
    if (!staysUp(options)) return succeeded(outcome) ? 0 : 1;
    // From here on, Ctrl-C is a normal exit. The user's own faults may have replaced planned ones.
    await terminal.interrupted;
    return lostNothing(outcome) ? 0 : 1;
  } finally {
    narration.clear();
    await cleanup.close();
  }
}

/** strace reports its counts only when the processes exit, so `--count-syncs` always exits. */
function staysUp(options: Options): boolean {
  return !options.headless && !options['count-syncs'];
}

async function demo(
  options: Options,
  narration: Narration,
  cleanup: CleanupStack,
): Promise<Outcome> {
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
    isAttended: staysUp(options),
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

/** Returns the `--data` directory, or a temporary one that is removed on exit. */
async function openDirectory(options: Options, cleanup: CleanupStack): Promise<string> {
  const parent = options.data === undefined ? tmpdir() : resolve(options.data);
  mkdirSync(parent, { recursive: true });
  const { bavail, bsize } = statfsSync(parent);
  const freeBytes = bavail * bsize;
  if (freeBytes < NEEDED_BYTES) {
    const [needed, free] = [NEEDED_BYTES, freeBytes].map((bytes) => Math.round(bytes / 2 ** 20));
    throw new DemoError(
      `The demo needs ${needed} MiB in ${parent}, but ${free} MiB are free: ` +
        'choose another directory with --data DIR.',
    );
  }
  if (options.data !== undefined) return parent;
  const directory = mkdtempSync(join(parent, 'ds-demo-'));
  await cleanup.add(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** Writes a new cluster key for this run, readable only by its owner. */
function writeKey(directory: string): string {
  const path = join(directory, 'cluster.key');
  writeFileSync(path, `${randomBytes(32).toString('hex')}\n`, { mode: 0o600 });
  return path;
}

await runDemo({ help: HELP, options: OPTIONS, run });
