/** A shard with a single leader, which a lock of the control plane nominates. */
import { openSingleLeader } from '@ds/replication';
import { STORE_LOCKS } from '../../member/keys/value-format.ts';
import { codeOf, messageOf, pause, until, within } from '../../member/polling.ts';
import { hasSameMembers, isMoving } from '../catalog-records.ts';
import {
  changesOf,
  PreferredLeader,
  type Replica,
  type ReplicaContext,
} from './replica-interface.ts';

const CAMPAIGN_PAUSE_MS = 100;
/** A handover holds back writes until its target has the whole log. */
const MAX_HANDOVER_LAG = 2_000;
/** How long a former voter looks for the leader before it sets its data aside. */
const FOLLOW_MS = 10_000;

export async function openSingleLeaderReplica(context: ReplicaContext): Promise<Replica> {
  const { self, parts, common } = context;
  const store = await context.openEngine();
  const { mode = 'semi-synchronous' } = context.store().definition;
  const replicas = context.shard().settled;
  // The catalog decides: `campaign` lets an empty replica lead only while the store is being created.
  const kv = await openSingleLeader({
    ...common,
    store,
    mode,
    replicas,
    bootstrap: true,
  });
  const preferred = new PreferredLeader(context);
  const closing = new AbortController();
  const { signal: closed } = closing;

  async function campaign(): Promise<void> {
    let reported = '';
    while (!closed.aborted) {
      const { replicas, installationId } = kv.status();
      // Bootstrap is not recovery: once the store exists, empty replicas elect no leader.
      const hasData = installationId !== undefined || !context.store().isReady;
      try {
        if (hasData && replicas.includes(self)) {
          await parts.lock(STORE_LOCKS + common.name, (held) => kv.lead(held), { signal: closed });
        }
        await pause(parts.clock, closed, CAMPAIGN_PAUSE_MS);
      } catch (error) {
        if (closed.aborted || codeOf(error) === 'CLUSTER_CLOSED') return;
        const problem = `store '${context.store().name}' cannot campaign: ${messageOf(error)}`;
        if (codeOf(error) !== 'CLUSTER_LOCK_LOST' && problem !== reported) parts.onProblem(problem);
        reported = problem;
        // Only `close` ends the pause early.
        await pause(parts.clock, closed, CAMPAIGN_PAUSE_MS).catch(() => {});
      }
    }
  }
  void campaign();

  function isCaughtUp(member: string): boolean {
    const { replicas, followers } = kv.status();
    const follower = followers.find(({ id }) => id === member);
    return replicas.includes(member) && follower !== undefined && follower.lag < MAX_HANDOVER_LAG;
  }

  return {
    kv,
    state() {
      const { role, problems, voting } = kv.status();
      const needsReopening = store.status().state === 'failed';
      const hasData = role !== 'bootstrapping' || context.shard().settled.includes(self);
      const isComplete = role !== 'bootstrapping' && voting && !needsReopening;
      return { role, problems, needsReopening, isComplete, canServe: hasData && !needsReopening };
    },
    // In the other modes, a write itself waits for the followers.
    isReplicating: () =>
      mode !== 'asynchronous' || kv.status().followers.every(({ state }) => state === 'streaming'),
    isDue(shard) {
      const { role, replicas } = kv.status();
      if (role !== 'leader') return false;
      const isExact = hasSameMembers(replicas, shard.members);
      return isMoving(shard) || !isExact || preferred.due(shard, isCaughtUp) !== undefined;
    },
    async converge(shard, signal) {
      const voters = (): readonly string[] => kv.status().replicas;
      const remove = (id: string): Promise<void> =>
        kv.setReplicas(
          voters().filter((other) => other !== id),
          { signal },
        );
      const surplus = voters().filter((id) => id !== self && !shard.members.includes(id));
      // A voter that is down goes first, because a synchronous store commits nothing beside it.
      for (const id of surplus) if (!context.isAlive(id)) await remove(id);
      for (const id of shard.members.filter(context.isAlive)) {
        if (!voters().includes(id)) await kv.setReplicas([...voters(), id], { signal });
      }
      if (!shard.members.every((id) => voters().includes(id))) return false;
      for (const id of surplus) if (voters().includes(id)) await remove(id);
      const isLeaving = !shard.members.includes(self);
      if (!isLeaving && isMoving(shard)) {
        // Resolves once the last change has committed.
        await kv.setReplicas(shard.members, { signal });
        return true;
      }
      const to = isLeaving
        ? preferred.successor(shard, isCaughtUp)
        : preferred.due(shard, isCaughtUp);
      if (to === undefined) return false;
      await preferred.attempt(to, () => kv.handOver(to, { signal }));
      return false;
    },
    /**
     * A former leader learns which of its writes were lost only by following its successor. It has
     * done so once its log has the entry that removed it.
     */
    isRedundant: (signal) =>
      within(parts.clock, FOLLOW_MS, signal, (limit) =>
        until(parts.clock, limit, () => !kv.status().replicas.includes(self)),
      ),
    async handOver(signal) {
      if (kv.status().role !== 'leader') return;
      const to = preferred.successor(context.shard(), isCaughtUp);
      if (to !== undefined) await kv.handOver(to, { signal });
    },
    force: (signal) => kv.promote({ force: true, signal }),
    salvage: () => kv.salvage!(),
    lostWrites: (signal) => changesOf(kv.lostWrites({ signal })),
    clearLostWrites: () => kv.clearLostWrites(),
    async close() {
      closing.abort();
      await kv.close();
    },
  };
}
