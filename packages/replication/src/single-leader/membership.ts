/**
 * Changes of the voters, one voter at a time, on the leader.
 *
 * 1. Wait until the previous change is committed.
 * 2. Admit a new voter as a read replica, and wait until it has caught up.
 * 3. Append the configuration. It takes effect immediately, and nothing commits until it does.
 *
 * Until step 3 commits, a change can be cancelled by appending the previous configuration again.
 * That needs no quorum of the abandoned one, which may be why the change is stuck.
 *
 * In synchronous mode a removal skips step 1, because the previous change cannot commit beside a
 * lost voter, and neither can its cancellation.
 *
 * Invariant: the election quorums of the last committed configuration and of those in the
 * uncommitted tail intersect. In synchronous mode each is all voters, and so includes the leader.
 * Otherwise there are at most two configurations, which differ by one voter.
 * Source: D. Ongaro, "Consensus: Bridging Theory and Practice", 2014, section 4.1.
 */
import { KvError } from '@ds/kv';
import type { NodeId } from '@ds/transport';
import type { Follower } from './follower.ts';
import type { Leadership, Voters } from './leadership.ts';
import type { Limit, LocalNode } from './node.ts';

interface Change {
  isCancelled: boolean;
  /** Set in step 3. */
  appended?: { readonly leadership: Leadership; readonly position: number; readonly from: Voters };
}

export class Membership {
  readonly #node: LocalNode;
  readonly #follower: Follower;
  /** The calls that have not reached step 3. */
  readonly #preparing = new Set<Change>();
  /** The last change that did, which outlives a call that timed out. */
  #latest: Change | undefined;

  constructor(node: LocalNode, follower: Follower) {
    this.#node = node;
    this.#follower = follower;
  }

  async setReplicas(voters: readonly NodeId[], limit: Limit): Promise<void> {
    const node = this.#node;
    const leadership = await node.leading('setReplicas', limit);
    // Asking for the previous voters again is the obvious way to cancel.
    if (this.#uncommitted(leadership)?.from.voters.join() === voters.join()) {
      await this.cancel(limit);
      return;
    }
    const change: Change = { isCancelled: false };
    this.#preparing.add(change);
    try {
      await this.#append(change, voters, leadership, limit);
    } finally {
      this.#preparing.delete(change);
    }
    if (change.appended === undefined) return;
    const isCommitted = () => leadership.committed >= change.appended!.position;
    await node.waiters.until(() => leadership.isOver || change.isCancelled || isCommitted(), limit);
    if (change.isCancelled) throw cancelled(voters);
    if (isCommitted()) return;
    throw new KvError(
      'KV_UNCERTAIN',
      `the change to [${voters}] has not reached a quorum and may still commit; see status(), or call cancelReplicaChange()`,
    );
  }

  async cancel(limit: Limit): Promise<boolean> {
    const node = this.#node;
    const leadership = await node.leading('cancelReplicaChange', limit);
    const wasPreparing = this.#preparing.size > 0;
    for (const change of this.#preparing) change.isCancelled = true;
    node.waiters.wake();
    const appended = this.#uncommitted(leadership);
    if (appended === undefined) return wasPreparing;
    if (!this.#latest!.isCancelled) leadership.setVoters(appended.from);
    this.#latest!.isCancelled = true;
    const { barrier } = leadership;
    await node.waiters.until(() => leadership.isOver || leadership.committed >= barrier, limit);
    if (leadership.committed >= barrier) return true;
    throw new KvError(
      'KV_UNCERTAIN',
      `the return to [${appended.from.voters}] has not reached a quorum and may still commit; see status()`,
    );
  }

  #uncommitted(leadership: Leadership): Change['appended'] {
    const appended = this.#latest?.appended;
    const isPending =
      appended?.leadership === leadership && leadership.committed < appended.position;
    return isPending && !leadership.isOver ? appended : undefined;
  }

  /** Steps 1 to 3. Appends nothing if `voters` are the current ones. */
  async #append(change: Change, voters: readonly NodeId[], leadership: Leadership, limit: Limit) {
    const node = this.#node;
    const from: Voters = { voters: leadership.voters, disks: leadership.disks };
    const { added, removed } = difference(from.voters, voters, node.settings.self);
    const waitFor = async (holds: () => boolean, failure: string, within = limit) => {
      await node.waiters.until(() => leadership.isOver || change.isCancelled || holds(), within);
      if (change.isCancelled) throw cancelled(voters);
      if (leadership.isOver || leadership.voters !== from.voters) {
        throw node.unavailable('the leader or the voters changed');
      }
      if (!holds() && node.isPast(limit)) throw node.unavailable(failure);
    };
    const mayOverlap = removed !== undefined && node.settings.quorums.mode === 'synchronous';
    const isIdle = () =>
      (mayOverlap || leadership.committed >= leadership.barrier) && !leadership.isDraining;
    const busy = 'the previous change is not committed (cancelReplicaChange() cancels it)';
    await waitFor(isIdle, busy);
    if (added === undefined && removed === undefined) return;

    const disks = (from.disks ?? []).filter(([id]) => id !== removed);
    if (added !== undefined) {
      // Wait until the new voter counts in elections and has caught up. Adding it earlier could
      // block an election, or stall the writes that need its acknowledgement.
      const behind = `${added} has not caught up as a read replica`;
      let replicaId: string | undefined;
      while (!(replicaId = await this.#follower.offerAdmission(added, leadership.epoch))) {
        await waitFor(() => false, behind, node.limit(limit.signal, node.settings.tickMs / 8));
      }
      disks.push([added, replicaId]);
      const { position } = node.log.last;
      await waitFor(() => isIdle() && leadership.synced(added) >= position, behind);
    }
    // Check everything again without an `await` in between. Another call may have run since the
    // last wait above was satisfied.
    if (change.isCancelled) throw cancelled(voters);
    if (leadership.isOver || leadership.voters !== from.voters || !isIdle()) {
      throw node.unavailable('the leader or the voters changed');
    }
    leadership.setVoters({ voters, disks });
    change.appended = { leadership, position: leadership.barrier, from };
    this.#latest = change;
    this.#preparing.delete(change);
  }
}

function difference(before: readonly NodeId[], after: readonly NodeId[], leader: NodeId) {
  const added = after.filter((id) => !before.includes(id));
  const removed = before.filter((id) => !after.includes(id));
  if (added.length + removed.length <= 1 && after.includes(leader)) {
    return { added: added[0], removed: removed[0] };
  }
  throw new RangeError(
    `setReplicas must add or remove one voter of [${before}] and keep the leader ${leader}, got [${after}]`,
  );
}

function cancelled(voters: readonly NodeId[]): KvError {
  return new KvError('KV_CONFLICT', `the change to [${voters}] was cancelled; see status()`);
}
