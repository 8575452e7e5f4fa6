/**
 * Fixed partitioning: each key permanently maps to one of 16,384 slots, and a table maps slots to
 * nodes.
 *
 * Data moves in units of numbered slots. Slots match Redis Cluster: the CRC16 of the hash tag
 * between the first `{` and the next `}`, or of the entire key.
 *
 * Each node gets exactly its weighted share, and the next view moves as few slots as possible.
 */
import { integer } from '@ds/internal';
import { crc16 } from './hash/crc16.ts';
import type { Key } from './hash/key.ts';
import { HrwScores } from './hrw-scores.ts';
import { frozen, numbering, type Owned, pairs } from './owners.ts';
import { type IsOut, View, type ViewOptions } from './view.ts';

/** Options of {@link Slots}. */
export interface SlotsOptions extends ViewOptions {
  /** The number of slots, at most 65,536. @default 16_384 */
  readonly slots?: number;
  /**
   * The first slot of each range and its node, as in `[[0, 'a'], [8_192, 'b']]`.
   * @default shares by weight
   */
  readonly owners?: readonly Owned<number>[];
}

const FIELDS = { slots: integer(1, 65_536), owners: pairs(integer(0, 65_535)) };

/**
 * Blocks of 16 adjacent slots share their successors. Without blocks, membership changes would
 * fragment the serialized view to 150 kB. With larger blocks, more slots would go to nodes that
 * hold no replica.
 */
const BLOCK_BITS = 4;

/**
 * Hashes keys into fixed slots and assigns ranges of slots to nodes, as Redis Cluster does. Derive
 * each view with {@link nextView}, which moves as few slots as balance allows.
 */
export class Slots extends View {
  /** The number of slots. */
  declare readonly slots: number;
  /** The first slot of each range and its node. */
  declare readonly owners: readonly Owned<number>[];
  /** The node index of each slot. */
  readonly #table: Int32Array;
  /** Chooses a successor per block, so that a removed node's load spreads over all others. */
  readonly #scores: HrwScores;

  constructor(options: SlotsOptions) {
    super('Slots', options, FIELDS, { slots: 16_384 });
    const { seed, slots } = this;
    this.#scores = new HrwScores(this.nodes, seed);
    this.owners = frozen(
      this.owners ?? this.carryOver(this.nodes, new Int32Array(slots).fill(-1)).owners,
    );
    this.#table = new Int32Array(slots);
    const { owners } = this;
    const ascends = owners.every(([start], i) => start > (owners[i - 1]?.[0] ?? -1));
    if (owners[0]?.[0] !== 0 || !ascends || owners.at(-1)![0] >= slots) {
      throw new RangeError(`Slots: owners must begin with 0 and ascend below ${slots}`);
    }
    const numberOf = numbering('Slots', this.nodes);
    for (const [start, id] of owners) this.#table.fill(numberOf(id), start);
  }

  /** The slot of a key, a number below `slots`. Hash tags are honoured. */
  positionOf(key: Key): number {
    return crc16(hashTag(key)) % this.slots;
  }

  locate(slot: number, isOut?: IsOut): number {
    const node = this.#table[slot]!;
    return isOut?.(node) ? this.#scores.highest(slot >> BLOCK_BITS, isOut) : node;
  }

  override borders(): Iterable<number> {
    const table = this.#table;
    const isStart = (slot: number): boolean =>
      slot % 2 ** BLOCK_BITS === 0 || table[slot] !== table[slot - 1];
    return [...table.keys()].filter(isStart).map((slot) => slot - 1);
  }

  override carryOver(
    nodes: View['nodes'],
    table: Int32Array = this.#table,
  ): Required<Pick<SlotsOptions, 'owners'>> {
    const numbers = new Map(nodes.map(({ id }, number) => [id, number]));
    const scores = new HrwScores(nodes, this.seed);
    const before = table.map((node) => numbers.get(this.nodes[node]?.id ?? '') ?? -1);
    let first = 0;
    const after = rebalance(before, nodes, (slot, isFull) => {
      if (table[slot]! >= 0) return scores.highest(slot >> BLOCK_BITS, isFull);
      while (isFull(first)) first += 1;
      return first;
    });
    const starts = [...after.keys()].filter((slot) => after[slot] !== after[slot - 1]);
    return { owners: starts.map((slot) => [slot, nodes[after[slot]!]!.id]) };
  }
}

/** Redis Cluster hash tags: keys with the same text between braces share a slot. */
function hashTag(key: Key): Key {
  const isText = typeof key === 'string';
  if (!isText && !(key instanceof Uint8Array)) return key;
  const open = isText ? key.indexOf('{') : key.indexOf(0x7b);
  if (open < 0) return key;
  const close = isText ? key.indexOf('}', open) : key.indexOf(0x7d, open);
  return close > open + 1 ? key.slice(open + 1, close) : key;
}

/**
 * Rebalances the slots so that every node has exactly its weighted share. A node keeps its slots up
 * to its share.
 * @param table the node index of each slot, or -1
 * @param heirOf chooses the new owner of a free slot among the nodes that are not full
 */
function rebalance(
  table: Int32Array,
  nodes: View['nodes'],
  heirOf: (slot: number, isFull: IsOut) => number,
): Int32Array {
  const held = nodes.map(() => 0);
  for (const node of table) if (node >= 0) held[node]! += 1;
  const total = nodes.reduce((sum, { weight }) => sum + weight, 0);
  const exact = nodes.map(({ weight }) => (table.length * weight) / total);
  const shares = exact.map(Math.floor);
  // The remainder of the division goes to the nodes with the largest surplus, to minimize moves.
  const spare = table.length - shares.reduce((sum, share) => sum + share, 0);
  const surplus = (node: number): number => held[node]! - shares[node]!;
  const uneven = [...shares.keys()].filter((node) => exact[node]! > shares[node]!);
  uneven.sort((a, b) => surplus(b) - surplus(a) || a - b);
  for (const node of uneven.slice(0, spare)) shares[node]! += 1;
  const left = [...shares];
  const kept = table.map((node) => (node >= 0 && left[node]!-- > 0 ? node : -1));
  for (const node of kept) if (node >= 0) shares[node]! -= 1;
  return kept.map((node, slot) => {
    const heir = node >= 0 ? node : heirOf(slot, (other) => shares[other] === 0);
    if (node < 0) shares[heir]! -= 1;
    return heir;
  });
}
