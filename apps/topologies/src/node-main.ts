/** A node process: one member of the store, gossip, and the cart application on top. */
import { rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { openGossip } from '@ds/gossip';
import { nodeFileSystem } from '@ds/storage/node';
import type { Transport } from '@ds/transport';
import { openNatsTransport } from '@ds/transport-nats';
import { openWebSocketTransport } from '@ds/transport-ws';
import { Carts, itemsOf } from './node/carts.ts';
import { faultyTransport, type LinkFaults } from './node/faulty-transport.ts';
import type { Call, NodeCalls, NodeSettings, Reply } from './node/protocol.ts';
import { openTeller, type TellerCalls } from './node/teller.ts';
import { TOPOLOGIES } from './topologies/index.ts';

let opened: ReturnType<NodeCalls['open']> | undefined;
let faults: LinkFaults = {};
const calls: Partial<NodeCalls> = {
  open: (settings) => (opened ??= open(settings)),
  // Available during `open`, which may be waiting for a partition to heal.
  setFaults: async (next) => {
    faults = next;
  },
};
let clusterDirectory: string | undefined;
let natsServerPid: number | undefined;

function openTransport({ self, network, key: hex }: NodeSettings): Promise<Transport> {
  const key = Buffer.from(hex, 'hex');
  if (network.kind === 'nats') {
    return openNatsTransport({ self, key, cluster: 'carts', servers: [network.url] });
  }
  const { ports } = network;
  const urls = Object.entries(ports).map(([id, port]) => [id, `ws://127.0.0.1:${port}`]);
  const peers = Object.fromEntries(urls);
  return openWebSocketTransport({ self, key, listen: { port: ports[self]! }, peers });
}

async function open(settings: NodeSettings): ReturnType<NodeCalls['open']> {
  const { self, view, network, directory } = settings;
  clusterDirectory = dirname(directory);
  faults = settings.faults;
  if (network.kind === 'nats') natsServerPid = network.serverPid;
  const transport = faultyTransport(await openTransport(settings), () => faults);
  const gossip = await openGossip({
    cluster: 'carts',
    transport,
    seeds: view.nodes,
    preset: 'local',
  });
  const disk = { fileSystem: nodeFileSystem(), directory };
  const topology = TOPOLOGIES.find(({ name }) => name === settings.topology)!;
  const member = await topology.open({ self, view, transport, disk, isAlive: gossip.isAlive });

  const { reads, acks, conflicts } = member.kv.guarantees;
  const levels = { consistency: reads[0]!, ack: acks[0]!, ...member.levels };
  const readLevels = { app: levels.consistency, strongest: reads[0]!, weakest: reads.at(-1)! };
  const carts = new Carts(member.kv, levels);
  if (topology.hasBank) Object.assign(calls, await openTeller(member.kv, member.sharding!.shardOf));
  Object.assign(calls, {
    add: (cart, item, timeoutMs) => carts.add(cart, item, AbortSignal.timeout(timeoutMs)),
    read: (cart, level, timeoutMs) =>
      carts.read(cart, AbortSignal.timeout(timeoutMs), readLevels[level]),
    shardMap: (timeoutMs) => member.sharding!.map(AbortSignal.timeout(timeoutMs)),
    reshard: (change, until) =>
      new Promise((resolve, reject) => {
        member
          .sharding!.change(change, () => until === 'started' && resolve())
          .then(resolve, reject);
      }),
    grow: async (node, next) => void (await member.grow?.(node, next)),
    repair: async () => void (await member.repair?.()),
    async listedItems() {
      const values: Uint8Array[] = [];
      for await (const { changes } of member.lostWrites?.() ?? []) {
        values.push(...changes.flatMap(({ value }) => (value ? [value] : [])));
      }
      return itemsOf(values);
    },
    report: async () => ({
      ...member.status(),
      received: transport.received,
      suspected: gossip
        .members({ all: true })
        .flatMap(({ id, state }) => (state === 'alive' ? [] : [id])),
    }),
  } satisfies Omit<NodeCalls, 'open' | 'setFaults' | keyof TellerCalls>);
  return { ...levels, conflicts };
}

async function answer({ id, method, args }: Call): Promise<Reply> {
  try {
    const call = calls[method] as ((...args: readonly unknown[]) => unknown) | undefined;
    if (call === undefined) throw new Error('the node is starting');
    return { id, result: await call(...args) };
  } catch (error) {
    return { id, error: String(error) };
  }
}

process.on('message', async (call: Call) => {
  // A send fails only if the supervisor is gone, which `disconnect` handles.
  process.send!(await answer(call), undefined, undefined, () => {});
});

// The supervisor was killed before it could clean up.
process.once('disconnect', () => {
  try {
    if (clusterDirectory) rmSync(clusterDirectory, { recursive: true, force: true, maxRetries: 3 });
    // Throws if another node has already stopped the server.
    if (natsServerPid) process.kill(natsServerPid, 'SIGKILL');
  } finally {
    process.exit(1);
  }
});
