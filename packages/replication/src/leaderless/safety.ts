/**
 * The decisions on which the safety of the leaderless protocol depends, as pure functions.
 *
 * Invariant: any set of replicas that is trusted to know all acknowledged writes of a partition
 * overlaps every write quorum. The only exceptions are recoveries that report possible data loss.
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
   * Whether each write that has a write quorum among the replicas `source` will also have one among
   * `target`, if only the nodes that are new in `target` copy data. That is so if `target`
   * tolerates at least as many replicas that lack a write.
   */
  keepsQuorum(source: List, target: List): boolean {
    return this.#mayLack(target) >= this.#mayLack(source);
  }

  /** Whether a peer saw the disk in a later state than the one it was opened in. */
  hasLostData(openedAt: number, remembered: number): boolean {
    return remembered > openedAt;
  }

  /**
   * Whether a replica missed a round of tombstone collection, and so may hold deleted values.
   * `fenced` is the last round that it took part in, and `collected` is the cluster's last round.
   */
  hasMissedCollection(fenced: number, collected: number): boolean {
    return collected > fenced;
  }

  /**
   * Whether a peer is recent enough to check an outdated replica: if the peer lacks one of that
   * replica's values, the value was deleted. That holds if the peer's data is complete through a
   * round of collection later than the replica's last one (`fenced`), because in each round every
   * replica sends all its keys to the others.
   */
  supersedes(completeThrough: number, fenced: number): boolean {
    return completeThrough > fenced;
  }

  /**
   * Whether a write with the timestamp `stamp` may have been deleted and its tombstone dropped. The
   * number of a round of collection is at least the timestamps that it drops, so a later write
   * cannot have been. In old data, rounds are numbered by a small counter, which rules out nothing.
   */
  mayBeCollected(stamp: number, collected: number): boolean {
    return stamp <= collected || collected < LEGACY_ROUNDS;
  }

  /**
   * The replica lists from which the newest view must copy a partition: those of the settled view,
   * and of each prepared view, which may have settled on another node. The other views can no
   * longer settle, so they hold no write that these lack.
   */
  sources(homes: Homes, { views, prepared }: Membership): List[] {
    const mayHaveSettled = (at: number): boolean => at === 0 || prepared.includes(views[at]!.epoch);
    return homes.lists.slice(0, -1).filter((_, at) => mayHaveSettled(at));
  }

  /**
   * Whether `self`, which lost its data, has copied from enough ready replicas. It needs more of
   * them than may lack an acknowledged write, so that at least one of them has each such write.
   */
  isRebuilt(list: List, self: string, copiedReady: Has): boolean {
    return count(list, (node) => node !== self && copiedReady(node)) > this.#mayLack(list);
  }

  /**
   * Whether a node of a new view has copied from enough ready replicas of the older view's `list`.
   * - It needs more than may lack an acknowledged write, so that it has every such write.
   * - It needs a majority, so that it shares a replica with any concurrent change of the view, and
   *   one of the two changes learns of the other.
   */
  isTransferred(list: List, copiedReady: Has): boolean {
    return count(list, copiedReady) > Math.max(this.#mayLack(list), Math.floor(list.length / 2));
  }

  isMajority(list: readonly string[], has: Has): boolean {
    return count(list, has) > list.length / 2;
  }

  /**
   * Whether a node may agree to drop tombstones. It must be ready, and hold neither hints nor keys
   * of other replicas, because those could later bring a deleted value back.
   */
  mayPassBarrier(node: { ready: boolean; hints: number; strayKeys: boolean }): boolean {
    return node.ready && node.hints === 0 && !node.strayKeys;
  }

  /** How many replicas may lack an acknowledged write. */
  #mayLack(list: List): number {
    return list.length - list.quorums.writeQuorum;
  }
}
