import { countWhile } from '@ds/internal';

/** Returns a longest subsequence of `items` whose ranks increase. Skips the items without a rank. */
export function longestIncreasing<T>(
  items: readonly T[],
  rankOf: (item: T) => number | undefined,
): T[] {
  type Chain = { item: T; rank: number; previous: Chain | undefined };
  // For each length, the increasing chain of that length that ends with the lowest rank.
  const chains: Chain[] = [];
  for (const item of items) {
    const rank = rankOf(item);
    if (rank === undefined) continue;
    const length = countWhile(chains, (chain) => chain.rank < rank);
    chains[length] = { item, rank, previous: chains[length - 1] };
  }

  const longest: T[] = [];
  for (let chain = chains.at(-1); chain; chain = chain.previous) longest.push(chain.item);
  return longest.reverse();
}
