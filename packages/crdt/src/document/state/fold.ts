/**
 * Incremental reductions over the operations of one field, such as the sum of a counter.
 *
 * The result for every prefix is cached, so the operations are always combined in the total order
 * and all replicas round floats alike.
 *
 * Cost: one step per operation from the earliest changed one on, which is usually the last.
 */

/** Shorter sequences are reduced without a cache. */
const MIN_CACHED = 16;

const prefixes: WeakMap<readonly unknown[], Map<unknown, unknown[]>> = new WeakMap();

/** Reduces `operations`. Calls with one `name` must pass the same `step` and `start`. */
export function fold<Of, Result>(
  operations: readonly Of[],
  name: string | number,
  step: (result: Result, operation: Of) => Result,
  start: Result,
): Result {
  if (operations.length < MIN_CACHED) return operations.reduce(step, start);
  const folds = prefixes.get(operations) ?? new Map<unknown, unknown[]>();
  const results = (folds.get(name) ?? [start]) as Result[];
  prefixes.set(operations, folds.set(name, results));
  for (let at = results.length - 1; at < operations.length; at += 1) {
    results.push(step(results[at] as Result, operations[at] as Of));
  }
  return results[operations.length] as Result;
}

/** Must be called when the operation at `index` was inserted before others, reverted or restored. */
export function invalidateFolds(operations: readonly unknown[], index: number): void {
  for (const results of prefixes.get(operations)?.values() ?? []) {
    results.length = Math.min(results.length, index + 1);
  }
}
