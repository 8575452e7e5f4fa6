/**
 * A shard whose replicas all lead, and are all linked to each other.
 *
 * The topology has no membership, and an empty leader would answer "absent". So a replica that
 * starts empty in an existing store serves only once it has synced with one that has the data, and
 * then lists itself as settled. The record cannot tell which ones have: a settled one may be wiped.
 */
import { openMultiLeader } from '@ds/replication';
import { isMoving, type ShardRecord } from '../catalog-records.ts';
import type { Replica, ReplicaContext } from './replica-interface.ts';

export async function openMultiLeaderReplica(context: ReplicaContext): Promise<Replica> {
  const { self, common, isAlive } = context;
  const conflicts = context.conflicts();
  const store = await context.openEngine();
  if (!context.store().isReady) await context.markFilled();
  const kv = await openMultiLeader({ ...common, conflicts, store, neighbors: [] });
  let neighbors = '';
  /** While it is not filled: the replicas that had the data when they were last asked. */
  let sources: readonly string[] = [];

  /** `sync` and `leave` wait for every neighbor, so those that are down are left out for them. */
  function link({ members }: ShardRecord): void {
    // A pull from a replica that has not opened would stall its link until a timeout. The planner
    // records the guarantees once all have.
    if (context.store().guarantees === undefined) return;
    const isSteady = context.isFilled() && members.includes(self);
    const wanted = context.isFilled() ? members : sources;
    const ids = wanted.filter((id) => id !== self && (isSteady || isAlive(id)));
    if (JSON.stringify(ids) !== neighbors) kv.setNeighbors(ids);
    neighbors = JSON.stringify(ids);
  }
  link(context.shard());

  return {
    kv,
    state() {
      const { state, problems } = kv.status();
      const isRunning = state === 'ready' || state === 'stopped';
      const role = context.isFilled() ? 'leader' : 'rebuilding';
      const canServe = isRunning && context.isFilled();
      return {
        role: isRunning ? role : state,
        problems,
        canServe,
        isComplete: canServe,
        needsReopening: state === 'failed',
      };
    },
    isDue(shard) {
      const { members, settled } = shard;
      link(shard);
      if (!members.includes(self)) return false;
      if (!context.isFilled()) return true;
      const haveAllJoined = members.every((id) => settled.includes(id));
      return isMoving(shard) && (haveAllJoined || !settled.includes(self));
    },
    async converge(shard, signal) {
      if (!context.isFilled()) {
        sources = await context.findSources(signal);
        link(shard);
        await kv.sync({ signal });
        const { neighbors: synced } = kv.status();
        if (!synced.some(({ id }) => sources.includes(id))) return false;
        await context.markFilled();
      }
      if (shard.settled.includes(self))
        return shard.members.every((id) => shard.settled.includes(id));
      const admit = (latest: ShardRecord): ShardRecord =>
        latest.members.includes(self) && !latest.settled.includes(self)
          ? { ...latest, settled: [...latest.settled, self] }
          : latest;
      await context.updateShard(admit, signal);
      return false;
    },
    async retire(signal) {
      // Without the data it has accepted no write.
      if (!context.isFilled()) return true;
      // An earlier attempt has added the peers that listed this one, and they may be down by now.
      neighbors = '';
      link(context.shard());
      await kv.leave({ signal });
      return true;
    },
    force: () => context.markFilled(),
    repair: (signal) => kv.sync({ signal }),
    close: () => kv.close(),
  };
}
