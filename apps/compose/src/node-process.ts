/** The program of one node or web process: opens the chosen transport, and answers the demo's calls over IPC. */
import { systemClock } from '@ds/clock';
import { CloseStack } from '@ds/resilience';
import { nodeFileSystem } from '@ds/storage/node';
import type { Transport } from '@ds/transport';
import { openProcessTransport } from '@ds/transport/processes';
import { openNatsTransport } from '@ds/transport-nats';
import { openWebSocketTransport } from '@ds/transport-ws';
import { openNode } from './node.ts';
import type { Call, Reply, Settings } from './processes.ts';
import { Shop } from './shop.ts';
import { codeOf, Storefront } from './storefront.ts';
import { openWeb } from './web.ts';

function openTransport({ self, key: hex, network }: Settings): Promise<Transport> {
  if (network === 'cluster') return openProcessTransport({ self, joinTimeoutMs: 60_000 });
  const key = Buffer.from(hex, 'hex');
  if ('servers' in network) return openNatsTransport({ self, key, cluster: 'shop', ...network });
  // A web process has no address, and only dials.
  const address = network.peers[self];
  const listening = address && { listen: { port: Number(new URL(address).port) } };
  return openWebSocketTransport({ self, key, ...listening, ...network });
}

const CLOSE_TIMEOUT_MS = 5_000;

const parts = new CloseStack();
let calls: Storefront;
let isClosed = false;

async function open(settings: Settings): Promise<void> {
  const { self, directory, network } = settings;
  const onProblem = (problem: string): void => console.warn(`${self}: ${problem}`);
  const transport = parts.use(await openTransport(settings));
  const ports = { transport, clock: systemClock, random: Math.random, onProblem };
  if (directory === undefined) {
    calls = new Storefront(parts.use(await openWeb(ports)));
    return;
  }

  const address = network !== 'cluster' && 'peers' in network ? network.peers[self] : undefined;
  const bootstrap = process.argv.includes('--init');
  const disk = { fileSystem: nodeFileSystem(), directory };
  calls = new Shop(parts.use(await openNode({ self, address, bootstrap, ...disk, ...ports })));
}

async function close(): Promise<void> {
  await parts.close({ signal: AbortSignal.timeout(CLOSE_TIMEOUT_MS) });
  isClosed = true;
}

async function answer({ id, method, args }: Call): Promise<Reply> {
  try {
    if (method === 'open') return { id, result: await open(args[0] as Settings) };
    if (method === 'close') return { id, result: await close() };
    return { id, result: await Reflect.apply(Reflect.get(calls, method), calls, args) };
  } catch (error) {
    return { id, error: { message: String(error), code: codeOf(error) } };
  }
}

process.on('message', async (message: object) => {
  // In a cluster, the transport shares this channel.
  if (!('@ds/transport' in message)) process.send!(await answer(message as Call));
});
process.send!({ isListening: true });
// A process never outlives the demo. One that has closed has nothing left to run, and exits by itself.
process.on('disconnect', () => isClosed || process.exit());
