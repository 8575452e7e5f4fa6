/** The `view` option of the mechanisms that assign each key to an owner node. */
import type { Validator } from '../arguments/check.ts';
import { validator } from '../arguments/validators.ts';

/** A placement of keys on nodes, such as a `HashRing`. */
export interface OwnerView {
  readonly epoch: number;
  readonly nodes: readonly (string | { readonly id: string })[];
  ownerOf(key: string): { readonly node: string };
}

export const VIEW_OR_GETTER: Validator = /* @__PURE__ */ validator(
  'a view, such as a HashRing, or a function that returns the current one',
  (value) => {
    if (typeof value === 'function') return true;
    const { epoch, nodes, ownerOf } = (value ?? {}) as Partial<OwnerView>;
    return Number.isSafeInteger(epoch) && Array.isArray(nodes) && typeof ownerOf === 'function';
  },
);

/** Lets the caller treat a fixed view like one that changes. */
export function viewGetter<View extends OwnerView>(
  view: View | (() => View | undefined),
): () => View | undefined {
  return typeof view === 'function' ? view : () => view;
}

/** How stale the views of a getter can be, if it says so, as that of `openRing` does. Otherwise 0. */
export function viewLagOf(view: unknown): number {
  const { maxLagMs } = Object(view) as { readonly maxLagMs?: unknown };
  return typeof maxLagMs === 'number' && maxLagMs > 0 ? maxLagMs : 0;
}
