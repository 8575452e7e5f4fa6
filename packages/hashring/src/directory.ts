/**
 * Directory-based placement: a table pins chosen keys to nodes, and all other keys use a hash ring.
 *
 * Use it for a tenant with a dedicated machine, or to move a key off an overloaded node.
 */
import { text } from '@ds/internal';
import type { Key } from './hash/key.ts';
import { murmur3 } from './hash/murmur3.ts';
import { WEIGHT } from './nodes.ts';
import { frozen, numbering, type Owned, pairs } from './owners.ts';
import { type Points, pointsOf } from './points.ts';
import { type IsOut, View, type ViewOptions } from './view.ts';

/** Options of {@link Directory}. */
export interface DirectoryOptions extends ViewOptions {
  /** Pinned keys and their nodes, as in `[['tenant/7', 'a']]`. @default [] */
  readonly owners?: readonly Owned<string>[];
  /** Virtual nodes on the ring per unit of weight. @default 160 */
  readonly points?: number;
}

/** Without `ignoreBOM`, a key that starts with U+FEFF would match the entry of another key. */
const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true });

/** Pins the keys of a table to chosen nodes, and places all others on a hash ring. */
export class Directory extends View {
  /** The pinned keys and their nodes. */
  declare readonly owners: readonly Owned<string>[];
  /** Virtual nodes per unit of weight. */
  declare readonly points: number;
  readonly #entries: ReadonlyMap<string, number>;
  readonly #points: Points;

  constructor(options: DirectoryOptions) {
    const fields = { owners: pairs(text), points: WEIGHT };
    super('Directory', options, fields, { owners: [], points: 160 });
    const owners = frozen(this.owners);
    const numberOf = numbering('Directory', this.nodes);
    this.#entries = new Map(owners.map(([key, id]) => [wellFormed(key), numberOf(id)]));
    if (this.#entries.size < owners.length) {
      throw new RangeError('Directory: owners must not contain a key twice');
    }
    this.#points = pointsOf(this, options);
  }

  /**
   * The key's hash in the low 32 bits. For a pinned key, the bits above hold its node's index plus
   * 1.
   */
  positionOf(key: Key): number {
    const hash = murmur3(key, this.seed);
    const name = typeof key === 'string' ? wellFormed(key) : decoder.decode(key);
    return hash + 2 ** 32 * ((this.#entries.get(name) ?? -1) + 1);
  }

  locate(position: number, isOut?: IsOut): number {
    const entry = Math.floor(position / 2 ** 32) - 1;
    if (entry >= 0 && !isOut?.(entry)) return entry;
    return this.#points.locate(position >>> 0, isOut);
  }

  /** Keys pinned to a removed node return to the ring. */
  override carryOver(nodes: View['nodes']): Partial<DirectoryOptions> {
    const staying = new Set(nodes.filter(({ weight }) => weight > 0).map(({ id }) => id));
    return { owners: this.owners.filter(([, id]) => staying.has(id)) };
  }
}

/** A lone surrogate is encoded as U+FFFD, so both must map to the same entry. */
function wellFormed(key: string): string {
  return key.replace(/\p{Surrogate}/gu, '\ufffd');
}
