/** One server process. Once it can serve, it writes its leader, if any, to `<self>.ready`. */
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Kv, serveKv } from '@ds/kv';
import { openCoordinationMachine } from '@ds/raft/coordination';
import { createRaftKv } from '@ds/raft/kv';
import { openReplica } from '@ds/raft/server';
import { openLeaderless } from '@ds/replication';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { openClientListener, openWebSocketTransport } from '@ds/transport-ws';

export interface NodeSettings {
  readonly topology: 'raft' | 'leaderless';
  readonly self: string;
  readonly folder: string;
  /** The cluster key, and the clients' token. */
  readonly secret: string;
  readonly peerPorts: Readonly<Record<string, number>>;
  /** The port for clients. */
  readonly port: number;
}

const HOST = '127.0.0.1';
/** As in kv-store. The Raft log makes writes durable, so the engine may buffer its own. */
const LOG_BUFFER_BYTES = 64 * 1024;

const settings = JSON.parse(process.argv[2]!) as NodeSettings;
const { topology, self, folder, secret, peerPorts, port } = settings;
const members = Object.keys(peerPorts);
const location = { fileSystem: nodeFileSystem(), directory: join(folder, self) };
const transport = await openWebSocketTransport({
  self,
  listen: { host: HOST, port: peerPorts[self]! },
  peers: Object.fromEntries(members.map((id) => [id, `ws://${HOST}:${peerPorts[id]}`])),
  key: new TextEncoder().encode(secret),
});
const { kv, leader } = await (topology === 'raft' ? raft() : leaderless());
const listener = await openClientListener({
  self,
  listen: { host: HOST, port },
  authenticate: (token) => (token === secret ? { id: 'bench' } : undefined),
  maxPerIdentity: 1_000,
});
serveKv(kv, { transport: listener });
writeFileSync(join(folder, `${self}.starting`), leader ?? '');
renameSync(join(folder, `${self}.starting`), join(folder, `${self}.ready`));

async function raft(): Promise<{ kv: Kv; leader: string | undefined }> {
  const { node, machine } = await openReplica({
    ...{ ...location, self, clusterId: 'bench' },
    openStore: (at) => openLsmStore({ ...at, logBufferBytes: LOG_BUFFER_BYTES }),
    openMachine: (store) => openCoordinationMachine({ store }),
    raft: { members, transport },
  });
  const kv = createRaftKv({ node, machine, transport });
  await node.readIndex();
  return { kv, leader: node.status().leader };
}

async function leaderless(): Promise<{ kv: Kv; leader: undefined }> {
  const kv = await openLeaderless({
    ...{ cluster: 'bench', transport, store: await openLsmStore(location) },
    view: { epoch: 1, nodes: members },
    ...{ replicas: 3, readQuorum: 2, writeQuorum: 2 },
    // Like etcd's put, a blind write then replaces the value instead of adding a sibling.
    conflicts: 'last-wins',
  });
  return { kv, leader: undefined };
}
