/**
 * The points of a ring of 2^32 positions. A position belongs to the first point at or after it.
 *
 * An index over the high bits of a position gives the search's starting point, so a lookup reads
 * about two points regardless of ring size. Cost: 10 to 12 bytes per point.
 */
import { mix, murmur3 } from './hash/murmur3.ts';
import type { IsOut, View } from './view.ts';

/**
 * For sorting, a point is packed into one exact double: position times this value, plus the node's
 * index. This bounds the number of nodes and points.
 */
const MAX_POINTS = 2 ** 21;

export class Points {
  /** Ascending. */
  declare readonly positions: Uint32Array;
  /** The node index of each point. */
  declare readonly nodes: Uint32Array;
  /** For each bucket of the ring, the index of the first point in or after it. */
  declare private readonly firsts: Uint32Array;

  /**
   * @param shares the number of points of each node, before rounding
   * @param pointOf returns a node's points; called in index order
   */
  constructor(shares: readonly number[], pointOf: (node: number, index: number) => number) {
    // Rounding changes a count of 5 or more by at most 10%. Smaller fractional counts would distort
    // the shares, so they are rejected.
    const total = shares.reduce(
      (sum, share) => sum + (share < 5 && Math.fround(share) % 1 ? Number.NaN : Math.round(share)),
      0,
    );
    if (!(total > 0 && total <= MAX_POINTS)) {
      throw new RangeError(`a ring needs 1 to ${MAX_POINTS} whole points: scale the weights`);
    }
    const points = new Float64Array(total);
    let index = 0;
    shares.forEach((share, node) => {
      for (let i = 0; i + 0.5 <= share; i += 1)
        points[index++] = pointOf(node, i) * MAX_POINTS + node;
    });
    const positions = new Uint32Array(points.sort().map((point) => point / MAX_POINTS));
    this.positions = positions;
    this.nodes = new Uint32Array(points.map((point) => point % MAX_POINTS));
    const width = 2 ** Math.clz32(total);
    index = 0;
    this.firsts = new Uint32Array(2 ** 32 / width).map((_, part) => {
      while (positions[index]! < part * width) index += 1;
      return index;
    });
  }

  /** Returns the index of the point that owns `position`, skipping excluded nodes, or -1. */
  find(position: number, isOut?: IsOut): number {
    const { length } = this.positions;
    let index = this.firsts[position >>> Math.clz32(length)]!;
    while (this.positions[index]! < position) index += 1;
    for (const end = index + length; index < end; index += 1) {
      if (!isOut?.(this.nodes[index % length]!)) return index % length;
    }
    return -1;
  }

  /** Returns the node that owns `position`, skipping excluded nodes, or -1. */
  locate(position: number, isOut?: IsOut): number {
    return this.nodes[this.find(position, isOut)] ?? -1;
  }
}

/** Derives each node's points from its id, in proportion to its weight. */
export function pointsOf({ nodes, seed, points }: View & { readonly points: number }): Points {
  return new Points(
    nodes.map(({ weight }) => weight * points),
    (node, i) => murmur3(nodes[node]!.id, (seed ^ mix(i)) >>> 0),
  );
}
