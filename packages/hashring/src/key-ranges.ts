/**
 * Range partitioning: each node owns contiguous key ranges, so adjacent keys can be scanned in
 * order.
 *
 * Only the caller knows the key distribution: start with one range, then split and merge. Keys are
 * compared by their UTF-8 bytes, as in the `@ds` stores.
 */
import { argument, text } from '@ds/internal';
import { byteLength, bytesOf, compareBytes, type Key } from './hash/key.ts';
import { frozen, numbering, type Owned, pairs } from './owners.ts';
import { Successors } from './successors.ts';
import { type IsOut, View, type ViewOptions } from './view.ts';
import { changedView } from './view-changes.ts';

/** Options of {@link KeyRanges}. */
export interface KeyRangesOptions extends ViewOptions {
  /**
   * The first key of each range and its node, as in `[['', 'a'], ['m', 'b']]`. @default one range
   */
  readonly owners?: readonly Owned<string>[];
}

/** Places contiguous ranges of ordered keys, at split points that you choose. */
export class KeyRanges extends View {
  /** The first key of each range and its node. */
  declare readonly owners: readonly Owned<string>[];
  readonly #starts: readonly Uint8Array[];
  readonly #owners: readonly number[];
  readonly #successors: Successors;

  constructor(options: KeyRangesOptions) {
    super('KeyRanges', options, { owners: pairs(text) }, {});
    this.#successors = new Successors(this.nodes, this.seed);
    this.owners = frozen(this.owners ?? [['', this.nodes[this.#successors.of('')]!.id]]);
    const { owners } = this;
    const encoder = new TextEncoder();
    this.#starts = owners.map(([start]) => encoder.encode(start));
    const ascends = this.#starts.every((start, i) =>
      i === 0 ? start.length === 0 : compareBytes(start, this.#starts[i - 1]!) > 0,
    );
    if (!ascends || owners.length === 0) {
      throw new RangeError("KeyRanges: owners must begin with '' and ascend");
    }
    const numberOf = numbering('KeyRanges', this.nodes);
    this.#owners = owners.map(([, id]) => numberOf(id));
  }

  /** The index of the range that contains `key`. */
  positionOf(key: Key): number {
    const bytes = bytesOf(key, 0);
    const length = byteLength;
    let low = 0;
    let high = this.#starts.length;
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      if (compareBytes(bytes, this.#starts[middle]!, length) < 0) high = middle;
      else low = middle;
    }
    return low;
  }

  locate(range: number, isOut?: IsOut): number {
    const node = this.#owners[range]!;
    return isOut?.(node) ? this.#successors.of(this.nodes[node]!.id, isOut) : node;
  }

  override borders(): Iterable<string> {
    return this.owners.map(([start]) => start);
  }

  /** Returns the next view, with the range split at `at` and the upper part owned by `node`. */
  split(epoch: number, at: string, node: string = this.ownerOf(at).node): this {
    const range = this.positionOf(argument('split: at', at, text));
    const isStart = Number(this.owners[range]![0] === at);
    const owners = this.owners.toSpliced(range + 1 - isStart, isStart, [at, node]);
    return changedView(this as KeyRanges, { epoch, owners }) as this;
  }

  /** Returns the next view, with the range that starts at `at` merged into its predecessor. */
  merge(epoch: number, at: string): this {
    const owners = this.owners.filter(([start]) => start !== at);
    if (at === '' || owners.length === this.owners.length) {
      throw new RangeError(`merge: no range other than the first starts at ${JSON.stringify(at)}`);
    }
    return changedView(this as KeyRanges, { epoch, owners }) as this;
  }

  override carryOver(nodes: View['nodes']): Partial<KeyRangesOptions> {
    const successors = new Successors(nodes, this.seed);
    const staying = new Set(nodes.filter(({ weight }) => weight > 0).map(({ id }) => id));
    const heir = (id: string): string => (staying.has(id) ? id : nodes[successors.of(id)]!.id);
    return { owners: this.owners.map(([start, id]) => [start, heir(id)]) };
  }
}
