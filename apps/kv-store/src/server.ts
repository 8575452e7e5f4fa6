#!/usr/bin/env node
/**
 * Entry point of `dskv-server`: starts one node, prints a line when it is ready, and shuts down
 * gracefully. Each kind of startup failure has a one-line message and an exit code.
 */
import { systemClock } from '@ds/clock';
import { UsageError } from './errors.ts';
import { runForceNewCluster } from './server/force-new-cluster.ts';
import { explainFailure } from './server/server-failure.ts';
import { parseServerOptions, SERVER_USAGE } from './server/server-options.ts';
import { type RunningServer, startServer } from './server/start-server.ts';

const FAILURE_CHECK_MS = 500;
/** Forces an exit if a graceful shutdown hangs. */
const STOP_WITHIN_MS = 10_000;

async function main(): Promise<void> {
  const options = parseServerOptions(process.argv.slice(2));
  if (options === undefined) {
    process.stdout.write(SERVER_USAGE);
    return;
  }
  // Make the data readable only by its owner.
  process.umask(0o077);
  const { id, data, supervised } = options;
  if (options.forceNewCluster) {
    const { keptIndex, lostEntries: lost } = await runForceNewCluster(options);
    if (lost > 0) {
      console.log(
        `At least ${lost} acknowledged writes are missing here: another node may have them`,
      );
    }
    console.log(`${id} is now the only member of a new cluster: start it as usual, then add nodes`);
    console.log(`All writes up to version ${keptIndex} are retained; later ones may be lost`);
    console.log('The lost members must not restart until their directories are empty');
    return;
  }
  const server = await startServer(options);
  // Before the announcement, which a supervisor may answer with a signal immediately.
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => stop(server, 0));
  const urls = [server.url, ...(server.binaryUrl === undefined ? [] : [server.binaryUrl])];
  const clients = `clients at ${urls.join(' and ')}`;
  console.log(`${id} is ready: ${clients}, ${server.peerAddress}data in ${data}`);
  if (options.join && server.node.raftStatus().members.length === 0) {
    console.log(`${id} has no data yet: run 'dskv add-node ${id}' to add it`);
  }
  if (supervised) readCommands(server);
  if (process.send !== undefined) {
    process.on('message', (message) =>
      runCommand(server, (message as { type?: unknown } | null)?.type),
    );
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
      // A supervisor's pipe or IPC channel would otherwise keep the process alive.
      process.exit();
    });
}

function runCommand(server: RunningServer, command: unknown): void {
  if (command === 'isolate') server.transport.isolate();
  else if (command === 'rejoin') server.transport.rejoin();
  else console.error(`unknown command: ${String(command)}`);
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

/** Logs the reason and exits if the node has failed or was removed. */
function watchFailure(server: RunningServer): void {
  systemClock.setTimer(FAILURE_CHECK_MS, () => {
    const { failure, membership } = server.node;
    if (membership.wasRemoved) {
      console.log('This node was removed from its cluster and is shutting down');
      return stop(server, 0);
    }
    if (failure === undefined) return watchFailure(server);
    console.error(`The node has failed and is shutting down: ${failure}`);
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
