#!/usr/bin/env node
/**
 * One node as a process: options in, one line when it is ready, good order at the end, and for
 * everything that can go wrong at the start one sentence and an exit code of its own.
 */
import { systemClock } from '@ds/clock';
import { runForceNewCluster } from './force-new-cluster.ts';
import { explainFailure } from './server-failure.ts';
import { parseServerOptions, SERVER_USAGE, UsageError } from './server-options.ts';
import { type RunningServer, startServer } from './start-server.ts';

const FAILURE_CHECK_MS = 500;
/** A last resort, far above what an orderly end takes. */
const STOP_WITHIN_MS = 10_000;

async function main(): Promise<void> {
  const options = parseServerOptions(process.argv.slice(2));
  if (options === undefined) {
    process.stdout.write(SERVER_USAGE);
    return;
  }
  // Other people on this machine have no business with the data.
  process.umask(0o077);
  const { id, data, supervised } = options;
  if (options.continueAlone) {
    const { keptIndex, lostEntries: lost } = await runForceNewCluster(options);
    if (lost > 0) {
      console.log(`${lost} acknowledged writes or more are not here: another node may have them`);
    }
    console.log(`${id} goes on alone, with all that it has: start it as always, then add others`);
    console.log(`All writes up to version ${keptIndex} are here; later ones may be lost`);
    console.log('Those that were lost must not start again before their directories are empty');
    return;
  }
  const server = await startServer(options);
  const urls = [server.url, ...(server.binaryUrl === undefined ? [] : [server.binaryUrl])];
  const clients = `clients at ${urls.join(' and ')}`;
  console.log(`${id} is ready: ${clients}, ${server.peerAddress}data in ${data}`);
  if (options.join && !server.isMember) {
    console.log(`${id} has no data yet: 'dskv add-node ${id}' lets it in`);
  }
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => stop(server, 0));
  if (supervised) readCommands(server);
  if (process.send !== undefined) {
    process.on('message', (message) => runCommand(server, (message as { type?: unknown } | null)?.type));
    process.once('disconnect', () => stop(server, 0));
  }
  watchFailure(server);
}

let stopping = false;

function stop(server: RunningServer, exitCode: number): void {
  if (stopping) return;
  stopping = true;
  process.exitCode = exitCode;
  const deadline = systemClock.setTimer(STOP_WITHIN_MS, () => process.exit(exitCode || 1));
  server
    .close({ transfer: exitCode === 0 })
    .catch((error) => fail(error))
    .finally(() => {
      deadline.cancel();
      // What a supervisor holds open (its pipe, its channel) would keep the process alive.
      process.exit();
    });
}

function runCommand(server: RunningServer, command: unknown): void {
  if (command === 'isolate') server.isolate();
  else if (command === 'rejoin') server.rejoin();
  else console.error(`no such command: ${String(command)}`);
}

function readCommands(server: RunningServer): void {
  let rest = '';
  process.stdin.setEncoding('utf8').on('data', (text: string) => {
    const lines = (rest + text).split('\n');
    rest = lines.pop()!.slice(-1_000);
    for (const line of lines) if (line.trim() !== '') runCommand(server, line.trim());
  });
  process.stdin.on('end', () => stop(server, 0));
}

/** A node that takes no more part, as when its disk has failed or it was removed, says so and ends. */
function watchFailure(server: RunningServer): void {
  systemClock.setTimer(FAILURE_CHECK_MS, () => {
    const { failure, wasRemoved: hasLeft } = server;
    if (hasLeft) {
      console.log('This node was removed from its cluster: it stops');
      return stop(server, 0);
    }
    if (failure === undefined) return watchFailure(server);
    console.error(`The node stops: ${failure}`);
    stop(server, 5);
  });
}

function fail(error: unknown): void {
  const { sentence, exitCode } = explainFailure(error);
  console.error(sentence);
  process.exitCode = exitCode;
}

main().catch((error) => {
  fail(error);
  if (error instanceof UsageError) console.error('Try --help.');
  process.exit();
});
