/** Makes values storable in which JSON would write null, where the caller loses nothing by that. */
import { isPlainObject } from '@ds/internal';

/** Deeper values are not storable anyway. */
const MAX_DEPTH = 100;

/** A copy in which each undefined item of an array is null, as `Promise.all` of steps without results has. */
export function withNullItems(value: unknown): unknown {
  return copy(value, (leaf) => leaf, new Set());
}

/** Like `withNullItems`, and `NaN` and the infinities are null too, as a fraction of an unknown total is. */
export function asReport(value: unknown): unknown {
  const finite = (leaf: unknown): unknown =>
    typeof leaf === 'number' && !Number.isFinite(leaf) ? null : leaf;
  return copy(value, finite, new Set());
}

/** Cycles and instances of classes stay as they are, so that `recordable` rejects them. */
function copy(value: unknown, convert: (leaf: unknown) => unknown, path: Set<unknown>): unknown {
  const isContainer = Array.isArray(value) || isPlainObject(value);
  if (!isContainer || path.has(value) || path.size > MAX_DEPTH) return convert(value);

  path.add(value);
  const copied = Array.isArray(value)
    ? Array.from(value, (item) => copy(item, convert, path) ?? null)
    : Object.fromEntries(
        Object.entries(value as object).map(([key, field]) => [key, copy(field, convert, path)]),
      );
  path.delete(value);
  return copied;
}
