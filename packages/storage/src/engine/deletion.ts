/** Decides which batches may use the space that an engine reserves for deletions. */
import { sharedByCopies } from '@ds/internal';

const marked = /* @__PURE__ */ sharedByCopies('storage/deletions', () => new WeakSet<object>());

/**
 * Whether a batch counts as a deletion, which an engine must accept even on a full disk. It does if
 * it has no puts, or if `asDeletion` returned it.
 */
export function isDeletion(batch: readonly { readonly type: string }[]): boolean {
  return batch.every(({ type }) => type !== 'put') || marked.has(batch);
}

/** A copy of `batch` that counts as a deletion despite its puts. Implements `useReserve`. */
export function asDeletion<T>(batch: readonly T[]): readonly T[] {
  const copy = [...batch];
  marked.add(copy);
  return copy;
}
