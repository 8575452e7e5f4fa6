/**
 * Multi-probe consistent hashing: one point per node. A key is hashed several times and belongs to
 * the point that follows any of its hashes most closely.
 *
 * Memory is O(nodes). With 1 + 1/e probes, the peak load is 1 + e times the mean. Each weight times
 * `points` must be an integer: for weights such as 0.5 or 1.5, set `points` to 2.
 *
 * Source: B. Appleton, M. O'Reilly, "Multi-Probe Consistent Hashing", 2015.
 */
import { validator } from '@ds/internal';
import type { Key } from './hash/key.ts';
import { mix, murmur3 } from './hash/murmur3.ts';
import { WEIGHT } from './nodes.ts';
import { type Points, pointsOf } from './points.ts';
import { type IsOut, View, type ViewOptions } from './view.ts';

/** Options of {@link MultiProbe}. */
export interface MultiProbeOptions extends ViewOptions {
  /** Hashes per key. More balance better and slow down lookups. At most 1,000. @default 21 */
  readonly probes?: number;
  /** Points per unit of weight. @default 1 */
  readonly points?: number;
}

const PROBES = /* @__PURE__ */ validator<number>(
  'an integer from 1 to 1000',
  (value) => Number.isInteger(value) && (value as number) >= 1 && (value as number) <= 1_000,
  'number',
);
const GOLDEN = 0x9e3779b9;

/** Multi-probe consistent hashing: little memory per node, for `probes` searches per lookup. */
export class MultiProbe extends View {
  /** Points per unit of weight. */
  declare readonly points: number;
  /** Hashes per key. */
  declare readonly probes: number;
  readonly #points: Points;

  constructor(options: MultiProbeOptions) {
    const fields = { probes: PROBES, points: WEIGHT };
    super('MultiProbe', options, fields, { probes: 21, points: 1 });
    this.#points = pointsOf(this, options);
  }

  positionOf(key: Key): number {
    return murmur3(key, this.seed);
  }

  locate(position: number, isOut?: IsOut): number {
    let nearest = -1;
    let least = 2 ** 32;
    for (let probe = 0; probe < this.probes; probe += 1) {
      const hash = mix(position + Math.imul(probe, GOLDEN));
      const index = this.#points.find(hash, isOut);
      const distance = (this.#points.positions[index]! - hash) >>> 0;
      if (index >= 0 && distance < least) [nearest, least] = [index, distance];
    }
    return this.#points.nodes[nearest] ?? -1;
  }
}
