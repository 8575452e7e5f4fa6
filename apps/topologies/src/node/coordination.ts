/** A Raft group on the initial nodes, for topologies that need a lock or an authority. */
import { setTimeout as sleep } from 'node:timers/promises';
import { connectKv, type Kv, serveKv } from '@ds/kv';
import { RaftClient, RaftError } from '@ds/raft';
import { acquireLock, openCoordinationMachine } from '@ds/raft/coordination';
import { createRaftKv } from '@ds/raft/kv';
import { openReplica } from '@ds/raft/server';
import { openLsmStore } from '@ds/storage-lsm';
import type { NodeContext } from '../topology.ts';

/** The shortest lease that `@ds/cluster` accepts. Its default of 5 s would slow the demo down. */
export const LEASE_MS = 1_000;
const RETRY_MS = 50;

/** The group's linearizable `Kv`. A node that was added later is its client. */
export async function openAuthority(context: NodeContext): Promise<Kv> {
  const { self, view, transport } = context;
  if (!view.nodes.includes(self)) return connectKv({ transport, servers: view.nodes });
  const { node, machine } = await openGroup(context);
  const kv = createRaftKv({ node, machine, transport });
  serveKv(kv, { transport });
  return kv;
}

/**
 * Runs `work` whenever this node holds the leader lock, like `cluster.lead`. `openCluster` would
 * open its own sockets, which the demo's partitions do not reach. An added node is no candidate.
 */
export async function campaign(
  context: NodeContext,
  work: (lock: { token: number; signal: AbortSignal }) => Promise<void>,
): Promise<void> {
  const { self, view, transport } = context;
  if (!view.nodes.includes(self)) return;
  const { node, machine } = await openGroup(context);
  const client = new RaftClient({ servers: view.nodes, member: node, transport });
  const execute = client.propose.bind(client);
  const leadOnce = async (): Promise<void> => {
    const lock = await acquireLock({ key: 'leader', execute, machine, ttlMs: LEASE_MS });
    await work({ token: lock.token, signal: lock.lost });
    await lock.release();
  };
  // Any other error is an unhandled rejection, which ends the node and fails the run.
  void (async () => {
    for (;;) {
      await leadOnce().catch((error: unknown) => {
        const hasLeaseEnded = error instanceof RaftError && error.code === 'RAFT_UNCERTAIN';
        if (!hasLeaseEnded) throw error;
      });
      await sleep(RETRY_MS);
    }
  })();
}

function openGroup({ self, view, transport, disk }: NodeContext) {
  return openReplica({
    self,
    clusterId: 'coordination',
    fileSystem: disk.fileSystem,
    directory: `${disk.directory}-raft`,
    openStore: openLsmStore,
    openMachine: (store) => openCoordinationMachine({ store }),
    raft: { transport, members: view.nodes, bootstrap: true },
  });
}
