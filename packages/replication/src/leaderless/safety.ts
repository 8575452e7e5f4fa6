/**
 * The protocol's safety decisions, free of I/O.
 *
 * Invariant: every set of replicas that is trusted to know the acknowledged writes of a partition
 * intersects every write quorum, unless the decision is named as lossy and reported.
 */
import type { Homes, PreferenceList as List, Membership, Quorums } from './membership.ts';

type Has = (node: string) => boolean;

/** Above any count of rounds, and below any timestamp after January 1970. */
const LEGACY_ROUNDS = 2 ** 40;

function count(nodes: readonly string[], has: Has): number {
  let found = 0;
  for (const node of nodes) if (has(node)) found += 1;
  return found;
}

export class Safety {
  /** Whether R, W or all N home replicas of every active view have answered. */
  hasQuorum(homes: Homes, level: keyof Quorums, has: Has): boolean {
    return homes.lists.every((list) => count(list, has) >= list.quorums[level]);
  }

  /**
   * Whether every write of `source` is on a write quorum of `target` once the new nodes have it. In
   * the worst case, each node that leaves held it.
   */
  keepsQuorum(source: List, target: List): boolean {
    return this.#mayLack(target) >= this.#mayLack(source);
  }

  /** Whether a peer saw the disk in a later state than the one it was opened in. */
  hasLostData(openedAt: number, remembered: number): boolean {
    return remembered > openedAt;
  }

  /** Whether tombstones were dropped without this replica, so its values may be deleted ones. */
  hasMissedCollection(fenced: number, collected: number): boolean {
    return collected > fenced;
  }

  /**
   * Whether a replica's lack of a value proves to an outdated replica that the value was deleted.
   * A round of collection passes only after every replica has sent its keys to the others.
   */
  supersedes(completeThrough: number, fenced: number): boolean {
    return completeThrough > fenced;
  }

  /**
   * Whether the tombstone of a write at `stamp` may have been collected. A round's number is at
   * least the timestamps that it collects, except for the small numbers of release 0.3.0.
   */
  mayBeCollected(stamp: number, collected: number): boolean {
    return stamp <= collected || collected < LEGACY_ROUNDS;
  }

  /**
   * The preference lists, in the views before the newest, that may hold writes which no other list
   * does: those of the settled view and of prepared views. Another view can no longer settle.
   */
  sources(homes: Homes, { views, prepared }: Membership): List[] {
    const mayHaveSettled = (at: number): boolean => at === 0 || prepared.includes(views[at]!.epoch);
    return homes.lists.slice(0, -1).filter((_, at) => mayHaveSettled(at));
  }

  /** Whether the ready sources include a holder of every write that `self` acknowledged and lost. */
  isRebuilt(list: List, self: string, copiedReady: Has): boolean {
    return count(list, (node) => node !== self && copiedReady(node)) > this.#mayLack(list);
  }

  /**
   * Whether the ready sources intersect every write quorum of an older view, and the sources and
   * prepare quorum of any concurrent change.
   */
  isTransferred(list: List, copiedReady: Has): boolean {
    return count(list, copiedReady) > Math.max(this.#mayLack(list), Math.floor(list.length / 2));
  }

  isMajority(list: readonly string[], has: Has): boolean {
    return count(list, has) > list.length / 2;
  }

  /** Whether a node holds nothing, outside its home replicas, that could restore a deleted value. */
  mayPassBarrier(node: { ready: boolean; hints: number; strayKeys: boolean }): boolean {
    return node.ready && node.hints === 0 && !node.strayKeys;
  }

  /** How many replicas may lack an acknowledged write. */
  #mayLack(list: List): number {
    return list.length - list.quorums.writeQuorum;
  }
}
