/**
 * The rules of the group protocol, as pure functions. Each record of a group's stream holds the
 * whole state, and is appended with `expectedVersion`, so a group needs no coordinator.
 *
 * Invariant: a partition changes owner only after its owner released it or was evicted.
 */

export interface Member {
  readonly id: string;
  /** The stream version of the member's last write. It changes with every heartbeat. */
  readonly heartbeat: number;
  readonly sessionTimeoutMs: number;
}

export interface GroupState {
  /** Incremented by a reset, which makes every owner restart its partitions. */
  readonly epoch: number;
  /** In the order of joining. */
  readonly members: readonly Member[];
  /** For each partition, the member that should own it. */
  readonly targets: readonly (string | null)[];
  /** For each partition, the member that may be processing it. */
  readonly owners: readonly (string | null)[];
}

export function emptyGroup(partitions: number): GroupState {
  const none = new Array<null>(partitions).fill(null);
  return { epoch: 0, members: [], targets: none, owners: none };
}

/**
 * Sticky assignment: loads differ by at most one, and no balanced assignment moves fewer
 * partitions. The members that already have the most get the larger quotas.
 */
export function rebalance(
  previous: readonly (string | null)[],
  members: readonly string[],
): (string | null)[] {
  const loads = new Map(members.map((id) => [id, 0]));
  for (const id of previous) if (id !== null && loads.has(id)) loads.set(id, loads.get(id)! + 1);
  const ranked = [...members].sort((a, b) => loads.get(b)! - loads.get(a)!);
  const share = Math.floor(previous.length / members.length);
  const extra = previous.length % members.length;
  const room = new Map(ranked.map((id, rank) => [id, share + (rank < extra ? 1 : 0)]));
  const take = (id: string | null | undefined): string | null => {
    if (id == null || !room.get(id)) return null;
    room.set(id, room.get(id)! - 1);
    return id;
  };
  return previous.map(take).map((id) => id ?? take(ranked.find((other) => room.get(other)! > 0)));
}

/**
 * The state after a write by `self`: it joins or renews its session, removes `departed` members,
 * releases the revoked partitions that it has stopped, and takes the unowned ones that are
 * meant for it.
 */
export function nextState(
  state: GroupState,
  self: Member,
  departed: readonly string[],
  isRunning: (partition: number) => boolean,
): GroupState {
  const joined = state.members.some(({ id }) => id === self.id)
    ? state.members.map((member) => (member.id === self.id ? self : member))
    : [...state.members, self];
  const members = joined.filter(({ id }) => !departed.includes(id));
  const ids = members.map(({ id }) => id);
  const targets = rebalance(state.targets, ids);
  const owners = state.owners.map((owner, partition) => {
    const isTarget = targets[partition] === self.id;
    // Nobody can be processing a partition that was released, or whose owner has left the group. A
    // member takes such a partition only for itself, and only if it is the target.
    if (owner === null || !ids.includes(owner)) return isTarget ? self.id : null;
    // A partition is released only if all of this holds:
    // - This member owns it. No other member knows whether the owner's handler has stopped.
    // - It is meant for another member now.
    // - Its handler has stopped. Otherwise the next owner's handler would overlap it.
    return owner === self.id && !isTarget && !isRunning(partition) ? null : owner;
  });
  return { epoch: state.epoch, members, targets, owners };
}
