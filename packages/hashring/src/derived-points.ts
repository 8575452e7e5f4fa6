/**
 * Derives the points of a changed ring from those of the previous ring.
 *
 * A node's points depend only on its id, their number and the seed. The points of unchanged nodes
 * are therefore copied in order, and only those of new or reweighted nodes are hashed and merged
 * in. Both views sort their nodes by id, so renumbering keeps the order of equal positions.
 *
 * Invariant: the result equals that of `sortedPoints` for the new view.
 * Cost: one pass over the points, plus hashing and a second pass if there are new ones.
 */
import {
  countPoints,
  type PointList,
  type PointSource,
  type Points,
  pointsByView,
  type RingView,
  sortedPoints,
} from './points.ts';
import type { View } from './view.ts';

const GONE = -1;

/** Returns a source that reuses the points of `view`, or undefined if it has none. */
export function derivedFrom(view: View): PointSource | undefined {
  const old = pointsByView.get(view);
  if (old === undefined) return undefined;
  const before = view as RingView;
  return (shares, pointOf, { nodes, seed }) => {
    if (seed !== before.seed) return sortedPoints(shares, pointOf);
    const total = countPoints(shares);
    const renumbered = new Int32Array(before.nodes.length).fill(GONE);
    const missing = shares.slice();
    let keptCount = 0;
    let node = 0;
    before.nodes.forEach(({ id, weight }, oldNode) => {
      while (node < nodes.length && nodes[node]!.id < id) node += 1;
      if (nodes[node]?.id !== id || shares[node] !== weight * before.points) return;
      renumbered[oldNode] = node;
      keptCount += Math.round(shares[node]!);
      missing[node] = 0;
    });
    const list = keptPoints(old, renumbered, total);
    if (keptCount < total) mergeInto(list, keptCount, sortedPoints(missing, pointOf));
    return list;
  };
}

/** Copies the points of the remaining nodes to the start of a list of `total` points. */
function keptPoints(old: Points, renumbered: Int32Array, total: number): PointList {
  const { positions: oldPositions, nodes: oldNodes } = old;
  const positions = new Uint32Array(total);
  const nodes = new Uint32Array(total);
  for (let from = 0, to = 0; from < oldNodes.length; from += 1) {
    const node = renumbered[oldNodes[from]!]!;
    if (node === GONE) continue;
    positions[to] = oldPositions[from]!;
    nodes[to] = node;
    to += 1;
  }
  return [positions, nodes];
}

/** Merges `added` with the first `keptCount` points of `list`, in place and from the end. */
function mergeInto(list: PointList, keptCount: number, added: PointList): void {
  const [positions, nodes] = list;
  const [addedPositions, addedNodes] = added;
  let kept = keptCount - 1;
  for (let next = addedNodes.length - 1; next >= 0; next -= 1) {
    const position = addedPositions[next]!;
    const node = addedNodes[next]!;
    for (; kept >= 0; kept -= 1) {
      const other = positions[kept]!;
      if (other < position || (other === position && nodes[kept]! < node)) break;
      positions[kept + next + 1] = other;
      nodes[kept + next + 1] = nodes[kept]!;
    }
    positions[kept + next + 1] = position;
    nodes[kept + next + 1] = node;
  }
}
