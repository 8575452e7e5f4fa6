/**
 * Binary search: the number of leading items that pass `test`. No later item may pass.
 * Hot loops write the search out instead, to avoid the closure.
 */
export function countWhile<Item>(items: readonly Item[], test: (item: Item) => boolean): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (test(items[middle] as Item)) low = middle + 1;
    else high = middle;
  }
  return low;
}
