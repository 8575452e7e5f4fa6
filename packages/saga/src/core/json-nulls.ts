/** Makes values storable in which JSON would write null, where the caller loses nothing by that. */
import { isPlainObject } from '@ds/internal';

/** Deeper values are not storable anyway. */
const MAX_DEPTH = 100;

/** A copy in which each undefined item of an array is null, as `Promise.all` of steps without results has. */
export function withNullItems(value: unknown): unknown {
  return copy(value, (leaf) => leaf);
}

/** Like `withNullItems`, and `NaN` and the infinities are null too, as a fraction of an unknown total is. */
export function asReport(value: unknown): unknown {
  const finite = (leaf: unknown): unknown =>
    typeof leaf === 'number' && !Number.isFinite(leaf) ? null : leaf;
  return copy(value, finite);
}

/**
 * Cycles and instances of classes stay as they are, so that `recordable` rejects them. Each object is
 * visited once, because objects that link to each other have exponentially many paths.
 */
function copy(root: unknown, convert: (leaf: unknown) => unknown): unknown {
  const copies = new Map<unknown, unknown>();
  const visit = (value: unknown, depth: number): unknown => {
    const isContainer = Array.isArray(value) || isPlainObject(value);
    if (!isContainer || depth > MAX_DEPTH) return convert(value);
    if (copies.has(value)) return copies.get(value);

    // Until its copy is complete, an object stands for itself.
    copies.set(value, value);
    const copied = Array.isArray(value)
      ? Array.from(value, (item) => visit(item, depth + 1) ?? null)
      : Object.fromEntries(
          Object.entries(value as object).map(([key, field]) => [key, visit(field, depth + 1)]),
        );
    copies.set(value, copied);
    return copied;
  };
  return visit(root, 0);
}
