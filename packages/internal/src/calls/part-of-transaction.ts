/** Under this key, the `tx` of a cluster's store carries what a service needs to join it. */
export const CLUSTER_TRANSACTION: unique symbol =
  /* @__PURE__ */ Symbol.for('@ds/cluster/transaction');

interface Joining {
  readonly transaction?: {
    readonly [CLUSTER_TRANSACTION]?: { readonly tx: { dependOn(call: Promise<unknown>): void } };
  } | null;
}

/**
 * If `options.transaction` is the `tx` of a cluster's store, its commit waits for `call`, and a
 * failure of `call` aborts it. Like `tx.put`, the call then need not be awaited.
 * @param options as the caller gave them, possibly invalid
 */
export function partOfTransaction<T>(options: unknown, call: Promise<T>): Promise<T> {
  (options as Joining | null | undefined)?.transaction?.[CLUSTER_TRANSACTION]?.tx.dependOn(call);
  return call;
}
