/** The other side of the tests: a relay or an echoing node, in a child process or a thread. */
import { parentPort, workerData } from 'node:worker_threads';
import { openProcessTransport, ProcessRelay } from '../../src/processes.ts';
import { openThreadTransport, ThreadRelay } from '../../src/threads.ts';
import { echo } from './remote-peer.ts';

if (parentPort === null) {
  if (process.argv[2] === 'relay') new ProcessRelay().add(process);
  else echo(await openProcessTransport({ self: 'echo', joinTimeoutMs: 120_000 }));
  // The application's own use of the channel.
  process.on('message', ({ ping }: { ping?: number }) => {
    if (ping !== undefined) process.send!({ pong: ping });
  });
} else if (workerData.role === 'relay') {
  const relay = new ThreadRelay();
  parentPort.on('message', () => {
    const port = relay.createPort();
    parentPort!.postMessage(port, [port as never]);
  });
} else {
  echo(await openThreadTransport({ self: 'echo', port: workerData.port, joinTimeoutMs: 120_000 }));
}
