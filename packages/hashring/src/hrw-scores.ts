/**
 * Highest-random-weight (HRW) scores: each node gets a pseudo-random score per position, and the
 * highest wins. Implements `Rendezvous`, and the fallback of `Jump` for empty buckets.
 */
import { mix, murmur3 } from './hash/murmur3.ts';
import type { IsOut, View } from './view.ts';

export class HrwScores {
  readonly #firsts: Uint32Array;
  readonly #seconds: Uint32Array;
  readonly #weights: Float64Array;
  readonly #isEven: boolean;

  constructor(nodes: View['nodes'], seed: number) {
    this.#firsts = Uint32Array.from(nodes, ({ id }) => murmur3(id, seed));
    this.#seconds = Uint32Array.from(nodes, ({ id }) => murmur3(id, ~seed >>> 0));
    this.#weights = Float64Array.from(nodes, ({ weight }) => weight);
    this.#isEven = nodes.every(({ weight }) => weight === nodes[0]!.weight);
  }

  /** Returns the non-excluded node with the highest score for `position`, or -1. */
  highest(position: number, isOut?: IsOut): number {
    let winner = -1;
    let most = Number.NEGATIVE_INFINITY;
    for (let node = 0; node < this.#firsts.length; node += 1) {
      const hash = Math.imul(position ^ this.#firsts[node]!, 0x9e3779b1) + this.#seconds[node]!;
      let score = mix(hash);
      // With equal weights the logarithm, which is the slowest step, would not change the winner.
      if (!this.#isEven) score = Math.log((score + 0.5) / 2 ** 32) / this.#weights[node]!;
      if (score > most && !isOut?.(node)) [winner, most] = [node, score];
    }
    return winner;
  }
}
