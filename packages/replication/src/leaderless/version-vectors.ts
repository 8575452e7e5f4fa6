/**
 * Keeps version vectors bounded. A node takes a new writer id at every start, because before a
 * crash it may have sent writes that it never synced. A key's vector would thus gain one entry per
 * start. Two measures prevent that:
 *
 * - Once a key's vector is bloated, the coordinating node reads the key from all its replicas. It
 *   then knows all its own earlier writes of that key, and can use an id that survives restarts.
 * - Tombstone collection removes the entries of writes that every replica has overwritten.
 *
 * Invariant: a vector's size depends on the number of replicas and siblings, not on past restarts.
 * It grows beyond that only while a replica is down.
 */
import { xxh64 } from '@ds/hashring/internal';
import { type Dot, type KeyState, latestStamp } from '../conflicts/key-state.ts';

/** Whether more writers are superseded than the replicas of a healthy cluster account for. */
export function isBloated({ vector, siblings }: KeyState, replicas: number): boolean {
  if (vector.length <= replicas + 1) return false;
  return vector.length - new Set(siblings.map(({ writer }) => writer)).size > replicas + 1;
}

/**
 * The writer id, the same across restarts, that `node` uses for keys with a bloated version vector.
 * It includes the view's epoch, because a key can move away from the node and back.
 */
export function stableWriter(node: string, epoch: number): number {
  return Number(xxh64(`${epoch} ${node}`) >> 16n) + 1;
}

/**
 * Removes from the version vector the writers that have no current value, provided that every
 * replica knows it. `stable` is a state that every replica has stored. The entry with the latest
 * timestamp always stays, so that the key's version differs from all its earlier versions.
 */
export function compact(state: KeyState, stable: KeyState): KeyState {
  const live = new Set([...state.siblings, ...stable.siblings].map(({ writer }) => writer));
  const latest = latestStamp(state);
  const isObsolete = ({ writer, stamp }: Dot): boolean =>
    !live.has(writer) &&
    stamp < latest &&
    stable.vector.some((dot) => dot.writer === writer && dot.stamp === stamp);
  return { vector: state.vector.filter((dot) => !isObsolete(dot)), siblings: state.siblings };
}
