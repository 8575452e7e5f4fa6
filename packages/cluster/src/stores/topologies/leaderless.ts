/** A shard as a leaderless store, whose views have the shard's epochs. */
import { orAborted } from '@ds/internal';
import { openLeaderless } from '@ds/replication';
import { isMoving, serversOf } from '../records.ts';
import { isCoordinator, type Replica, type ReplicaContext } from './replica.ts';

export async function openLeaderlessReplica(context: ReplicaContext): Promise<Replica> {
  const { self, common } = context;
  const conflicts = context.conflicts();
  const { settled, settledEpoch } = context.shard();
  const kv = await openLeaderless({
    ...common,
    conflicts,
    store: await context.openEngine(),
    view: { epoch: settledEpoch, nodes: settled },
    // The definition's number, so that the limits of a value do not depend on the cluster's size.
    replicas: context.store().definition.replicas as number,
    minReplicas: 1,
    bootstrap: !context.store().isReady,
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
      await kv.setView({ epoch, nodes: members }, { signal });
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
      await kv.setView({ epoch, nodes: members }, { acceptDataLoss: true, signal });
    },
    repair: (signal) => orAborted(kv.repair(), signal),
    lostWrites: (signal) => kv.lostWrites({ signal }),
    clearLostWrites: () => kv.clearLostWrites(),
    close: () => kv.close(),
  };
}
