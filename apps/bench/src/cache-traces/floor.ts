/**
 * A cache that knows the future: it keeps the keys that will be requested soonest, and may decline to
 * store a key. No policy has fewer misses (Belady, 1966).
 */
import { run } from './load.ts';

run(
  { name: 'floor', version: process.version, configuration: "Belady's MIN" },
  (size, requests) => {
    const nextUses = nextUsesIn(requests);
    // Each cached key stands as the position of its next request, in ascending order.
    const cached: number[] = [];
    let misses = 0;
    for (const [position, nextUse] of nextUses.entries()) {
      if (cached[0] === position) cached.shift();
      else misses += 1;
      cached.splice(placeOf(nextUse, cached), 0, nextUse);
      if (cached.length > size) cached.pop();
    }
    return misses;
  },
);

/** For each request, the position of the next one with its key, or else the length of the trace. */
function nextUsesIn(requests: Int32Array): Int32Array {
  const nextUses = new Int32Array(requests.length);
  const positions = new Map<number, number>();
  for (let at = requests.length - 1; at >= 0; at -= 1) {
    nextUses[at] = positions.get(requests[at]!) ?? requests.length;
    positions.set(requests[at]!, at);
  }
  return nextUses;
}

function placeOf(value: number, sorted: readonly number[]): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (sorted[middle]! < value) low = middle + 1;
    else high = middle;
  }
  return low;
}
