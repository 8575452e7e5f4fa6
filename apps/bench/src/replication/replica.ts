/** Opens one replica of the synchronous pair `n1` and `n2`, or a read replica. */
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { openSingleLeader, type SingleLeader } from '@ds/replication';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { openWebSocketTransport } from '@ds/transport-ws';
import type { NodeSettings } from './node.ts';

export const HOST = '127.0.0.1';

/** For `n1`, resolves once it leads. */
export async function openReplica(
  settings: NodeSettings,
): Promise<{ kv: SingleLeader; close(): Promise<void> }> {
  const { self, folder, secret, peerPorts } = settings;
  const transport = await openWebSocketTransport({
    self,
    listen: { host: HOST, port: peerPorts[self]! },
    peers: Object.fromEntries(
      Object.entries(peerPorts).map(([id, at]) => [id, `ws://${HOST}:${at}`]),
    ),
    key: new TextEncoder().encode(secret),
  });
  const store = await openLsmStore({ fileSystem: nodeFileSystem(), directory: join(folder, self) });
  const kv = await openSingleLeader({
    cluster: 'bench',
    bootstrap: true,
    transport,
    store,
    timeoutMs: 60_000,
    replicas: ['n1', 'n2'],
    leader: 'n1',
    mode: 'synchronous',
  });
  while (self === 'n1' && kv.status().role !== 'leader') await setTimeout(20);
  const close = async (): Promise<void> => {
    for (const each of [kv, transport, store]) await each.close();
  };
  return { kv, close };
}
