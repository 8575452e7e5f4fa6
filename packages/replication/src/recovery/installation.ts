/**
 * Installation ids. Equal cluster names and member lists do not make two installations the same, so
 * each one draws a random id at bootstrap and stores it with its data.
 *
 * Invariant: nodes with different ids exchange no data. A node without an id, which has yet to
 * adopt one, conflicts with no other.
 */
import type { KvProblem } from '@ds/kv';

/**
 * Part of every remedy. The minority may be the side with the real data: a majority that started on
 * empty disks makes the only node with data look like the foreign one.
 */
const KEEP_DISKS = 'erase no disk until you know which installation is right';

/** Whether both ids are known and differ. An empty string counts as unknown. */
export function areForeign(ours: string | undefined, theirs: string | undefined): boolean {
  return !!ours && !!theirs && ours !== theirs;
}

/** What a node reports about a peer of another installation. */
export function foreignPeer(peer: string, ours: string, theirs: string): KvProblem {
  return {
    kind: 'foreign-peer',
    node: peer,
    message: `${peer} holds data of installation ${theirs}, but this node belongs to ${ours}`,
    remedy: `restart ${peer} on its own disk or on an empty one; if ${peer} has the right data, do that with this node instead; ${KEEP_DISKS}`,
  };
}

/**
 * The problem that `self` reports when a quorum of its peers belongs to another installation. The
 * text names the node instead of saying "this node", because it can be passed on to the callers of
 * healthy nodes, who must not conclude that their own disk is the wrong one.
 */
export function foreignDisk(self: string, ours: string, theirs: string): KvProblem {
  return {
    kind: 'foreign-disk',
    message: `${self} holds data of installation ${ours}, but a quorum of its peers belongs to ${theirs}`,
    remedy: `restart ${self} on its own disk or on an empty one; if it has the right data, keep its disk and restore the peers instead; ${KEEP_DISKS}`,
  };
}
