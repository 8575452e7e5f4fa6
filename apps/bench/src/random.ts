/** Seeded draws, so that every contender gets the same requests. */
import { countWhile } from '@ds/internal';

/** Numbers in [0, 1), the same in each process. */
export function draws(seed: number): () => number {
  let state = seed;
  return () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return state / 2 ** 32;
  };
}

/** Draws indexes below `count`. The one of rank r gets a share of 1 / r ** skew. */
export function zipfIndexes(count: number, skew: number, draw: () => number): () => number {
  const sums: number[] = [];
  let sum = 0;
  for (let index = 0; index < count; index += 1) {
    sum += 1 / (index + 1) ** skew;
    sums.push(sum);
  }
  return () => {
    const drawn = draw() * sum;
    return countWhile(sums, (each) => each < drawn);
  };
}
