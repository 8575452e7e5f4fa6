/**
 * Maglev hashing: nodes take turns filling a lookup table, each following its own permutation. A
 * lookup is one table read.
 *
 * The fastest placement here, and exactly balanced. A membership change also moves some keys
 * between remaining nodes; few if the table has a thousand entries per node.
 *
 * Source: D. Eisenbud et al., "Maglev: A Fast and Reliable Software Network Load Balancer", NSDI
 * 2016. Here the table size is a power of two, so any odd stride visits every entry.
 */
import { validator } from '@ds/internal';
import type { Key } from './hash/key.ts';
import { murmur3 } from './hash/murmur3.ts';
import { type IsOut, View, type ViewOptions } from './view.ts';

/** Options of {@link Maglev}. */
export interface MaglevOptions extends ViewOptions {
  /**
   * Entries of the table, a power of two. A thousand entries per node keep needless movement low.
   *
   * @default 65_536
   */
  readonly tableSize?: number;
}

const TABLE_SIZE = /* @__PURE__ */ validator<number>(
  'a power of two from 2 to 2 ** 24',
  (value) =>
    Number.isInteger(value) &&
    (value as number) >= 2 &&
    (value as number) <= 2 ** 24 &&
    ((value as number) & ((value as number) - 1)) === 0,
  'number',
);

/**
 * Looks keys up in a precomputed table, in O(1). A membership change moves some keys between
 * remaining nodes.
 */
export class Maglev extends View {
  /** The number of table entries. */
  declare readonly tableSize: number;
  readonly #table: Int32Array;

  constructor(options: MaglevOptions) {
    super('Maglev', options, { tableSize: TABLE_SIZE }, { tableSize: 65_536 });
    const { seed, tableSize } = this;
    if (this.nodes.length > tableSize) {
      throw new RangeError(`Maglev: ${this.nodes.length} nodes need a greater 'tableSize'`);
    }
    this.#table = fill(this.nodes, seed, tableSize);
  }

  positionOf(key: Key): number {
    return murmur3(key, this.seed) & (this.tableSize - 1);
  }

  locate(position: number, isOut?: IsOut): number {
    const { length } = this.#table;
    for (let step = 0; step < length; step += 1) {
      const node = this.#table[(position + step) & (length - 1)]!;
      if (!isOut?.(node)) return node;
    }
    return -1;
  }

  override borders(): Iterable<number> {
    return this.#table.map((_, entry) => entry - 1);
  }
}

function fill(nodes: View['nodes'], seed: number, size: number): Int32Array {
  const table = new Int32Array(size).fill(-1);
  const places = nodes.map(({ id }) => murmur3(id, seed));
  const steps = nodes.map(({ id }) => murmur3(id, ~seed >>> 0) | 1);
  const heaviest = nodes.reduce((most, { weight }) => Math.max(most, weight), 0);
  const due = nodes.map(() => 0);
  for (let left = size; ;) {
    for (let node = 0; node < nodes.length; node += 1) {
      // A lighter node accumulates fractional turns until it has a full one.
      due[node]! += nodes[node]!.weight / heaviest;
      if (due[node]! < 1) continue;
      due[node]! -= 1;
      const step = steps[node]!;
      let place = places[node]! & (size - 1);
      while (table[place] !== -1) place = (place + step) & (size - 1);
      table[place] = node;
      places[node] = place;
      if (--left === 0) return table;
    }
  }
}
