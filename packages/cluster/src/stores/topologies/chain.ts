/** A shard as a chain, whose authority is the control plane. */
import { openChain } from '@ds/replication';
import { until, within } from '../../member/polling.ts';
import { hasSameMembers, isMoving, type ShardRecord, serversOf } from '../catalog-records.ts';
import {
  changesOf,
  isCoordinator,
  type Replica,
  type ReplicaContext,
} from './replica-interface.ts';

/** How long a former node waits for the view that removed it, before it sets its data aside. */
const VIEW_MS = 10_000;

/** Two copies of every write, unless the shard has only one replica before or after its move. */
function minNodesOf({ members, settled }: ShardRecord): number {
  return Math.min(2, members.length, settled.length);
}

export async function openChainReplica(context: ReplicaContext): Promise<Replica> {
  const { self, common } = context;
  const store = await context.openEngine();
  const authority = context.openAuthority();
  const minNodes = minNodesOf(context.shard());
  const nodes = context.shard().settled;
  const viewKey = `chain/${context.index}`;
  const kv = await openChain({ ...common, store, authority, nodes, minNodes, viewKey }).catch(
    async (error) => {
      await authority.close();
      throw error;
    },
  );
  const listed = (): string[] => [...kv.status().nodes, ...kv.status().standby];

  return {
    kv,
    state() {
      const { role, problems, nodes: chain } = kv.status();
      const shard = context.shard();
      const hasFailed = store.status().state === 'failed';
      return {
        role,
        problems,
        canServe: !hasFailed && (chain.includes(self) || shard.settled.includes(self)),
        isComplete: !hasFailed && role !== 'joining' && role !== 'removed',
        needsReopening: hasFailed || minNodesOf(shard) !== minNodes,
      };
    },
    isDue(shard) {
      if (kv.status().epoch === 0 || !isCoordinator(context, serversOf(shard))) return false;
      return isMoving(shard) || !hasSameMembers(listed(), shard.members);
    },
    async converge({ members, settled }, signal) {
      for (const id of members) {
        // A settled member that is down waits on standby, and rejoins by itself.
        if (!settled.includes(id) || !listed().includes(id)) await kv.addNode(id, { signal });
      }
      for (const id of new Set([...listed(), ...settled])) {
        if (!members.includes(id)) await kv.removeNode(id, { signal });
      }
      return true;
    },
    async isRedundant(signal) {
      const { clock } = context.parts;
      const isRemoved = (): boolean => kv.status().role === 'removed';
      const isCurrent = await within(clock, VIEW_MS, signal, (limit) =>
        until(clock, limit, isRemoved),
      );
      return isCurrent && !kv.status().mayHoldLostWrites;
    },
    force: (signal) => kv.recoverView({ acceptDataLoss: true, signal }),
    repair: (signal) => kv.recoverView({ signal }),
    salvage: () => kv.salvage!(),
    lostWrites: (signal) => changesOf(kv.lostWrites({ signal })),
    clearLostWrites: () => kv.clearLostWrites(),
    async close() {
      await kv.close();
      await authority.close();
    },
  };
}
