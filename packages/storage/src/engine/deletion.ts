/** Decides which batches may use the space that an engine reserves for deletions. */
import { sharedByCopies } from '@ds/internal';

const marked = /* @__PURE__ */ sharedByCopies('storage/deletions', () => new WeakSet<object>());

/** Whether a batch must be accepted on a full disk: it has no puts, or came from `asDeletion`. */
export function isDeletion(batch: readonly { readonly type: string }[]): boolean {
  return batch.every(({ type }) => type !== 'put') || marked.has(batch);
}

/** A copy of `batch` that counts as a deletion despite its puts. Implements `useReserve`. */
export function asDeletion<T>(batch: readonly T[]): readonly T[] {
  const copy = [...batch];
  marked.add(copy);
  return copy;
}
