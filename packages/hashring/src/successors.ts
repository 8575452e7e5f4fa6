/**
 * Chooses the successor of a removed range owner: the next node on a ring of hashed ids. The order
 * of the other nodes is unchanged, so no replica moves.
 */
import { murmur3 } from './hash/murmur3.ts';
import type { IsOut, View } from './view.ts';

export class Successors {
  readonly #nodes: View['nodes'];
  readonly #seed: number;
  readonly #places: readonly number[];

  constructor(nodes: View['nodes'], seed: number) {
    this.#nodes = nodes;
    this.#seed = seed;
    this.#places = nodes.map(({ id }) => murmur3(id, seed));
  }

  /** Returns the first non-excluded node after `id`, or -1. `id` need not be a member. */
  of(id: string, isOut?: IsOut): number {
    const from = murmur3(id, this.#seed);
    let next = -1;
    let least = 2 ** 32;
    this.#places.forEach((place, node) => {
      const distance = (place - from) >>> 0;
      if (distance < least && this.#nodes[node]!.weight > 0 && !isOut?.(node)) {
        [next, least] = [node, distance];
      }
    });
    return next;
  }
}
