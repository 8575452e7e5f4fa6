/** A shard as a leaderless store, whose views have the shard's epochs. */
import { orAborted } from '@ds/internal';
import { type ClusterView, openLeaderless } from '@ds/replication';
import { firstDefinitionOf, isMoving, serversOf } from '../catalog-records.ts';
import { isCoordinator, type Replica, type ReplicaContext } from './replica-interface.ts';

export async function openLeaderlessReplica(context: ReplicaContext): Promise<Replica> {
  const { self, common } = context;
  const conflicts = context.conflicts();
  const { settled, settledEpoch } = context.shard();
  // Not the number of members, so that the limits of a value do not depend on the cluster's size.
  const replicas = firstDefinitionOf(context.store()).replicas as number;
  /** Every member of a shard has all its keys, also after an alteration has added some. */
  const viewOf = (epoch: number, nodes: readonly string[]): ClusterView =>
    nodes.length > replicas ? { epoch, nodes, replicas: nodes.length } : { epoch, nodes };
  /** A stuck member answers pings, so a repair would wait for it. It counts only if a quorum needs it. */
  const isAlive = (member: string): boolean => {
    if (!context.parts.health.isStuck(member)) return true;
    const { members } = context.shard();
    return (
      members.filter((id) => id !== member && context.isAlive(id)).length * 2 <= members.length
    );
  };
  const kv = await openLeaderless({
    ...common,
    conflicts,
    isAlive,
    store: await context.openEngine(),
    view: viewOf(settledEpoch, settled),
    replicas,
    minReplicas: 1,
    bootstrap: !context.store().isReady,
    // The catalog says which start is the first, and the store's status shows a replica that waits.
    onProblem() {},
  });

  return {
    kv,
    state() {
      const { state, problems } = kv.status();
      // A replica that is still rebuilding coordinates calls through the others.
      const hasJoined = state !== 'starting' || context.shard().settled.includes(self);
      const needsReopening = state === 'failed';
      // Without a successor it never retires, so it must not accept the only copy of a write.
      const { members } = context.shard();
      const isAbandoned = context.isLeaving() && members.includes(self) && members.length > 1;
      const canServe = hasJoined && !needsReopening && !isAbandoned;
      return { role: state, problems, needsReopening, canServe, isComplete: state === 'ready' };
    },
    isDue: (shard) => isMoving(shard) && isCoordinator(context, serversOf(shard)),
    async converge({ epoch, members }, signal) {
      await kv.setView(viewOf(epoch, members), { signal });
      return true;
    },
    /** It may hold the only copy of a write with `ack: 'one'`, as a key or as a hint. */
    async retire(signal) {
      await orAborted(kv.repair(), signal);
      const { state, keys, hints } = kv.status();
      return (state === 'removed' || state === 'starting') && keys === 0 && hints === 0;
    },
    async force(signal) {
      const { epoch, members } = context.shard();
      await kv.setView(viewOf(epoch, members), { acceptDataLoss: true, signal });
    },
    repair: (signal) => orAborted(kv.repair(), signal),
    lostWrites: (signal) => kv.lostWrites({ signal }),
    clearLostWrites: () => kv.clearLostWrites(),
    close: () => kv.close(),
  };
}
