/** Builds the arrays of a document's value. One whose elements are unchanged keeps its identity. */

/** Returns `before` if it has the same elements as `list`, otherwise `list`, frozen. */
export function reuseIfEqual<T>(before: unknown, list: readonly T[]): readonly T[] {
  const old = before as readonly T[] | undefined;
  const isSame = old?.length === list.length && list.every((each, index) => each === old[index]);
  return isSame ? old : Object.freeze(list);
}

/** Returns a frozen copy of `old` with `middle` in place of [`from`, `to`), or `old` if that is the same. */
export function withMiddle<T>(
  old: readonly T[] | undefined,
  from: number,
  to: number,
  middle: readonly T[],
): readonly T[] {
  if (old === undefined) return Object.freeze(middle);
  const keepsLength = middle.length === to - from;
  if (keepsLength && middle.every((each, index) => each === old[from + index])) return old;

  // V8 spreads a frozen array fifty times faster than it slices one.
  const copy = [...old];
  if (!keepsLength) return Object.freeze(copy.slice(0, from).concat(middle, copy.slice(to)));
  middle.forEach((each, index) => {
    copy[from + index] = each;
  });
  return Object.freeze(copy);
}

/**
 * The lists, maps and nested groups that `value` has returned. Assigning one restores it (reconciler.ts).
 * List items and map entries are recorded by `State.show` instead.
 */
export const returnedValues: WeakSet<object> = /* @__PURE__ */ new WeakSet();
