/** Starts the servers of the topology in its argument, measures them, and prints the figures. */
import { randomUUID } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { connectCluster } from '@ds/cluster';
import { freePorts } from '@ds/demo';
import { connectKv } from '@ds/kv';
import { openClientTransport } from '@ds/transport-ws';
import { Servers } from '../kv-store/servers.ts';
import { VALUE } from '../kv-store/store.ts';
import { measure, type Put, type Topology, whenReady } from './load.ts';
import type { NodeSettings } from './node.ts';

const NODE = fileURLToPath(new URL('node.js', import.meta.url));
const IDS = ['a', 'b', 'c'];
const TEXT = VALUE.toString();

const topology = process.argv[2] as Topology;
const servers = new Servers('kv');
const ports = await freePorts(6);
const members = Object.fromEntries(IDS.map((id, i) => [id, `ws://127.0.0.1:${ports[i]}`]));
const [key, token] = [randomUUID(), randomUUID()];
try {
  servers.start(
    IDS.map((self, i) => {
      const common = { topology, folder: servers.folder, members, key, token };
      const settings: NodeSettings = { ...common, self, clientPort: ports[3 + i]! };
      return [process.execPath, NODE, JSON.stringify(settings)];
    }),
  );
  console.log(JSON.stringify(await measure(servers, await connect())));
} finally {
  await servers.stop();
}
// The client would keep dialling the stopped servers.
process.exit();

async function connect(): Promise<Put> {
  const onProblem = (): void => {};
  if (topology.startsWith('cluster.')) {
    const cluster = await connectCluster({ members, token, onProblem });
    if (topology === 'cluster.put') return (key) => cluster.put(key, TEXT);
    if (topology === 'cluster.kv') return (key) => cluster.kv.put(key, VALUE);
    const shards = topology === 'cluster.store x8' ? 8 : 1;
    const store = await cluster.store('bench', { topology: 'raft', shards });
    if (topology !== 'cluster.store transactions') return (key) => store.put(key, VALUE);
    return (key) =>
      store.transaction(async (tx) => {
        await Promise.all([tx.get(key), tx.get(`to/${key}`)]);
        await tx.put(key, VALUE);
        await tx.put(`to/${key}`, VALUE);
      });
  }
  // Bully election makes the last member the leader.
  const server = topology === 'multi-paxos' ? 'c' : 'a';
  const nodes = { [server]: `ws://127.0.0.1:${ports[3 + IDS.indexOf(server)]}` };
  const transport = openClientTransport({ self: 'bench', nodes, token, onProblem });
  const kv = await whenReady(servers, () => connectKv({ transport, servers: [server] }));
  return (key) => kv.put(key, VALUE);
}
