/** The program of one node: opens the chosen transport, and answers the demo's calls over IPC. */
import { systemClock } from '@ds/clock';
import { nodeFileSystem } from '@ds/storage/node';
import type { Transport } from '@ds/transport';
import { openProcessTransport } from '@ds/transport/processes';
import { openNatsTransport } from '@ds/transport-nats';
import { openWebSocketTransport } from '@ds/transport-ws';
import { openNode } from './node.ts';
import type { Call, Reply, Settings } from './processes.ts';
import { codeOf, Shop } from './shop.ts';

function openTransport({ self, key: hex, network }: Settings): Promise<Transport> {
  if (network === 'cluster') return openProcessTransport({ self, joinTimeoutMs: 60_000 });
  const key = Buffer.from(hex, 'hex');
  if ('servers' in network) return openNatsTransport({ self, key, cluster: 'shop', ...network });
  const listen = { port: Number(new URL(network.peers[self]!).port) };
  return openWebSocketTransport({ self, key, listen, ...network });
}

const CLOSE_TIMEOUT_MS = 5_000;

let shop: Shop;
let close: () => Promise<void>;
let isClosed = false;

async function open(settings: Settings): Promise<void> {
  const { self, directory, network } = settings;
  const address = network !== 'cluster' && 'peers' in network ? network.peers[self] : undefined;
  const ports = {
    transport: await openTransport(settings),
    fileSystem: nodeFileSystem(),
    clock: systemClock,
    random: Math.random,
  };
  const bootstrap = process.argv.includes('--init');
  const onProblem = (problem: string): void => console.warn(`${self}: ${problem}`);
  const node = await openNode({ self, directory, address, bootstrap, ...ports, onProblem });
  shop = new Shop(node);
  close = async () => {
    await node.close({ signal: AbortSignal.timeout(CLOSE_TIMEOUT_MS) });
    await ports.transport.close();
    isClosed = true;
  };
}

async function answer({ id, method, args }: Call): Promise<Reply> {
  try {
    if (method === 'open') return { id, result: await open(args[0] as Settings) };
    if (method === 'close') return { id, result: await close() };
    return { id, result: await Reflect.apply(shop[method], shop, args) };
  } catch (error) {
    return { id, error: { message: String(error), code: codeOf(error) } };
  }
}

process.on('message', async (message: object) => {
  // In a cluster, the transport shares this channel.
  if (!('@ds/transport' in message)) process.send!(await answer(message as Call));
});
process.send!({ isListening: true });
// A node never outlives the demo. One that has closed has nothing left to run, and exits by itself.
process.on('disconnect', () => isClosed || process.exit());
