/** One scenario for every protocol, on every transport and engine. */
import type { ChildProcess } from 'node:child_process';
import { afterAll, beforeAll, describe, it } from 'vitest';
// @boundaries-ignore the transport's tests own the relay's program
import { forkProgram } from '../../../../packages/transport/test/local/programs.ts';
// @boundaries-ignore the transport's tests own the private NATS server
import { hasNats, NatsServer } from '../../../../packages/transport-nats/test/nats-server.ts';
// @boundaries-ignore the selection of tests is decided once, at the root
import { IS_EXTENDED } from '../../../../scripts/testing/extended.ts';
import { Cluster } from './cluster.ts';
import { CRDT_PROTOCOLS } from './crdt-protocols.ts';
import { ENGINES, memoryEngine } from './engines.ts';
import { KV_PROTOCOLS } from './kv-protocols.ts';
import {
  memoryNetwork,
  type Network,
  natsNetwork,
  processNetwork,
  threadNetwork,
  webSocketNetwork,
} from './networks.ts';
import { NODES, type Protocol } from './protocol.ts';
import { eventually } from './waiting.ts';

const WRITES_PER_PHASE = 4;

async function survivesRestarts(cluster: Cluster, protocol: Protocol): Promise<void> {
  await cluster.start(...NODES);
  await cluster.progress(WRITES_PER_PHASE, 'after the start');

  const leader = await cluster.leader();
  await cluster.stop(leader);
  if (protocol.toleratesOutage) {
    const { replica } = cluster.node(NODES.find((id) => id !== leader)!);
    await eventually('the promotion', () => replica.promote?.());
    await cluster.progress(WRITES_PER_PHASE, `while ${leader} is stopped`);
  }
  await cluster.start(leader);
  await cluster.progress(WRITES_PER_PHASE, `after ${leader} restarted`);
  await cluster.stopWriting();
  await cluster.converge(`after ${leader} restarted`);

  // No peer remains to copy from, so the data must come from storage.
  await cluster.stop(...NODES);
  await cluster.start(...NODES);
  await cluster.converge('after all nodes restarted');
  await cluster.check();
}

/**
 * The cells run concurrently, because they mostly wait for elections and failure detectors. In the
 * selection, each protocol gets one engine, and a different one on each network.
 */
function cells(column: number, createNetwork: () => Network, everyNth = 1): void {
  for (const [row, protocol] of [...KV_PROTOCOLS, ...CRDT_PROTOCOLS].entries()) {
    if (!IS_EXTENDED && (row + column) % everyNth !== 0) continue;
    const engines = IS_EXTENDED ? ENGINES : [ENGINES[(row + column) % ENGINES.length]!];
    for (const engine of protocol.usesEngine ? engines : [memoryEngine]) {
      const where = protocol.usesEngine ? `on the ${engine.name} engine` : 'without an engine';
      it.concurrent(`${protocol.name} ${where} keeps acknowledged writes across restarts`, async (test) => {
        const cluster = await Cluster.create({
          protocol,
          network: createNetwork(),
          engine,
          thinkTimeMs: 50,
        });
        test.onTestFinished(() => cluster.close());
        await survivesRestarts(cluster, protocol);
      });
    }
  }
}

describe('in memory', () => cells(0, memoryNetwork));
describe('over WebSockets', () => cells(1, webSocketNetwork));
// These two share all but their pipes, so in the selection they share the protocols.
describe('over message ports', () => cells(3, threadNetwork, 2));
describe('over IPC', () => {
  let relay: ChildProcess | undefined;
  beforeAll(() => {
    // Every node of every cell listens to this one process.
    relay = forkProgram('relay').setMaxListeners(0);
  });
  afterAll(() => void relay?.kill());
  cells(4, () => processNetwork(relay!), 2);
});
describe.skipIf(!hasNats)('over NATS', () => {
  // All cells share the server, and use the same node ids.
  let server: NatsServer | undefined;
  beforeAll(async () => {
    server = await NatsServer.start();
  });
  afterAll(() => server?.close());
  cells(2, () => natsNetwork([server!.url]));
});
