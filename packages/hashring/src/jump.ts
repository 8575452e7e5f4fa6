/**
 * Jump consistent hashing: computes a key's bucket number with a few multiplications.
 *
 * It needs almost no memory and balances exactly. Buckets are numbered, so derive views with
 * `nextView`, which keeps each node's number. A removed node leaves an empty bucket, whose keys are
 * spread over all other nodes until a new node takes it. A view built from a node list numbers the
 * nodes by id, so inserting an id moves keys of all later nodes.
 *
 * Source: J. Lamping, E. Veach, "A Fast, Minimal Memory, Consistent Hash Algorithm", 2014.
 */
import { validator } from '@ds/internal';
import type { Key } from './hash/key.ts';
import { mix, murmur3 } from './hash/murmur3.ts';
import { add, multiply } from './hash/uint64.ts';
import { HrwScores } from './hrw-scores.ts';
import { frozen, numbering, wholeShares } from './owners.ts';
import { type IsOut, View, type ViewOptions } from './view.ts';

/** Options of {@link Jump}. */
export interface JumpOptions extends ViewOptions {
  /** The node of each bucket, or null if empty. @default the nodes by id, each `weight` times */
  readonly buckets?: readonly (string | null)[];
}

const BUCKETS = /* @__PURE__ */ validator<readonly (string | null)[]>(
  'an array of node ids, with null for an empty bucket',
  (value) =>
    Array.isArray(value) &&
    value.length > 0 &&
    value.every((id) => id === null || typeof id === 'string'),
);

/**
 * Jump consistent hashing: exact balance over numbered buckets. Derive each view with
 * {@link nextView}, because rebuilding from a node list can move all keys.
 */
export class Jump extends View {
  /** The node of each bucket, or null if it is empty. */
  declare readonly buckets: readonly (string | null)[];
  readonly #buckets: Int32Array;
  readonly #scores: HrwScores;

  constructor(options: JumpOptions) {
    super('Jump', options, { buckets: BUCKETS }, {});
    this.buckets = frozen(this.buckets ?? wholeShares('Jump', this.nodes));
    const numberOf = numbering('Jump', this.nodes);
    const number = (id: string | null): number => (id === null ? -1 : numberOf(id));
    this.#buckets = Int32Array.from(this.buckets, number);
    this.#scores = new HrwScores(this.nodes, this.seed);
  }

  positionOf(key: Key): number {
    return murmur3(key, this.seed);
  }

  locate(position: number, isOut?: IsOut): number {
    const node = this.#buckets[jump(position, mix(position), this.#buckets.length)]!;
    return node < 0 || isOut?.(node) ? this.#scores.highest(position, isOut) : node;
  }

  override carryOver(nodes: View['nodes']): Partial<JumpOptions> {
    const wanted = new Map<string | null, number>();
    for (const id of wholeShares('Jump', nodes)) wanted.set(id, (wanted.get(id) ?? 0) + 1);
    const kept = this.buckets.map((id) => {
      const left = wanted.get(id) ?? 0;
      wanted.set(id, left - 1);
      return left > 0 ? id : null;
    });
    const others = [...wanted].flatMap(([id, left]) =>
      Array<typeof id>(Math.max(0, left)).fill(id),
    );
    let used = 0;
    const filled = kept.map((id) => id ?? others[used++] ?? null);
    return { buckets: [...filled, ...others.slice(used)] };
  }
}

const key = new Uint32Array(2);

/** Returns the bucket, below `buckets`, of a 64-bit key given as two words. */
export function jump(low: number, high: number, buckets: number): number {
  key[0] = low;
  key[1] = high;
  let bucket = -1;
  let next = 0;
  while (next < buckets) {
    bucket = next;
    multiply(key, 0, 0x87b0b0fd, 0x27bb2ee6);
    add(key, 0, 1, 0);
    next = Math.floor((bucket + 1) * (2 ** 31 / ((key[1]! >>> 1) + 1)));
  }
  return bucket;
}
