/** Under this key, the `tx` of a cluster's store carries what a service needs to join it. */
export const CLUSTER_TRANSACTION: unique symbol =
  /* @__PURE__ */ Symbol.for('@ds/cluster/transaction');

interface Scope {
  readonly store: string;
  readonly tx: { readonly hasCommitted: boolean; dependOn(call: Promise<unknown>): void };
}

interface Joining {
  readonly transaction?: { readonly [CLUSTER_TRANSACTION]?: Scope } | null;
}

/** One attempt of a transaction on a cluster's store. */
export interface TransactionOrigin {
  /** The same object for all wrappers of the attempt's `tx`. */
  readonly attempt: object;
  /** A short hash of the store's name, for {@link untilRelayed}. */
  readonly store: string;
  /** False also while the outcome is unknown. */
  hasCommitted(): boolean;
}

/** Undefined unless `transaction` is the `tx` of a cluster's store. */
export function originOf(transaction: object): TransactionOrigin | undefined {
  const scope = (transaction as NonNullable<Joining['transaction']>)[CLUSTER_TRANSACTION];
  if (scope === undefined) return undefined;
  const { store, tx } = scope;
  return { attempt: tx, store, hasCommitted: () => tx.hasCommitted };
}

/**
 * A transaction's records reach a cluster's journal shortly after its commit. This resolves when the
 * journal has those of every transaction that committed before the call. On another journal it
 * resolves immediately. It rejects after a few seconds if a store is unavailable.
 * @param store that of a {@link TransactionOrigin}; undefined for all stores
 */
export async function untilRelayed(
  journal: object,
  store: string | undefined,
  signal: AbortSignal,
): Promise<void> {
  type Relayed = { untilRelayed?(store: string | undefined, signal: AbortSignal): Promise<void> };
  await (journal as Relayed).untilRelayed?.(store, signal);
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
