/**
 * Runs a full mesh of idle gossip nodes in one process, and prints what one node pays for one
 * peer: `node --expose-gc mesh.js SIZE`. The kernel's socket buffers are not counted.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { openGossip } from '@ds/gossip';
import { openWebSocketTransport } from '@ds/transport-ws';

const IDLE_MS = 4_000;
const size = Number(process.argv[2]);
const key = randomBytes(32);
const transports = await Promise.all(
  Array.from({ length: size }, (_, i) =>
    openWebSocketTransport({
      self: `n${i}`,
      key,
      listen: { host: '127.0.0.1', port: 0 },
      onProblem: () => {},
    }),
  ),
);

function usage(): { heap: number; rss: number } {
  globalThis.gc?.();
  const { heapUsed, external, rss } = process.memoryUsage();
  return { heap: heapUsed + external, rss };
}

const before = usage();
const seeds = { n0: `ws://127.0.0.1:${transports[0]!.port}` };
for (const transport of transports) {
  await openGossip({
    cluster: 'mesh',
    transport,
    address: `ws://127.0.0.1:${transport.port}`,
    seeds,
  });
  await sleep(50);
}
const deadline = performance.now() + 60_000;
while (transports.some((transport) => [...transport.peers()].length < size - 1)) {
  if (performance.now() > deadline) throw new Error('the mesh did not form within a minute');
  await sleep(100);
}
// Lets the join rumors and the duplicate connections end.
await sleep(2_000);
const cpuBefore = process.cpuUsage();
await sleep(IDLE_MS);
const { user, system } = process.cpuUsage(cpuBefore);
const after = usage();
const sockets = process.getActiveResourcesInfo().filter((name) => name === 'TCPSocketWrap').length;
const perPeer = (total: number): number => Number((total / (size * (size - 1))).toFixed(2));
console.log(
  JSON.stringify({
    nodes: size,
    socketsPerPeer: perPeer(sockets),
    heapKiBPerPeer: perPeer((after.heap - before.heap) / 1_024),
    residentKiBPerPeer: perPeer((after.rss - before.rss) / 1_024),
    idleCpuMsPerSecondPerPeer: perPeer((user + system) / IDLE_MS),
  }),
);
await Promise.all(transports.map((transport) => transport.close()));
