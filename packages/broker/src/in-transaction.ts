/** Appends that join the caller's transaction, on the journals that support it. */
import { CLUSTER_TRANSACTION, type Validator, validator } from '@ds/internal';
import type { StreamWrite } from '@ds/journal';

export interface AppendOrder {
  /** The appends with one key reach the journal in the order of their commits. */
  readonly orderKey?: string | undefined;
  /**
   * Only one transaction with this name commits. A later one fails with `TXN_DUPLICATE`, and has the
   * name in the error's `keys`.
   */
  readonly once?: string | undefined;
}

type AppendIn = (
  transaction: object,
  writes: readonly StreamWrite[],
  order?: AppendOrder,
) => Promise<unknown>;

/**
 * The optional methods by which a journal appends within a caller's transaction. A PostgreSQL
 * journal has `appendIn`, and a cluster's journal has both methods.
 */
export interface JoinsTransactions {
  appendIn?: AppendIn;
  appendOnceIn?: AppendIn;
}

const NO_ORDER: AppendOrder = { orderKey: undefined };

export const transaction: Validator<object> = validator(
  "the tx of a cluster's store, a pg client in a transaction, or a transaction of Drizzle, Kysely, Knex or Prisma",
  (value) =>
    [CLUSTER_TRANSACTION, 'query', 'executeQuery', 'raw', '$queryRawUnsafe'].some(
      (member) => (value as Record<string | symbol, unknown> | null)?.[member] !== undefined,
    ),
);

/** The `orderKey` of the jobs or messages that have this key. */
export function orderKeyOf(key: string, destination: string): string {
  return `${key}\0${destination}`;
}

/** The `once` of the transaction that completes a job. */
export function completionName(
  queue: string,
  job: { readonly id: string; readonly scheduledAt?: number | undefined },
): string {
  return `${queue}/${job.id}/${job.scheduledAt ?? ''}`;
}

/**
 * Appends `items` if and when `given` commits. A cluster orders only the appends that share a key,
 * so it gets one for each. The calls are made synchronously, so the caller need not await them.
 */
export async function appendByKey<Item extends { readonly key?: string | null | undefined }>(
  journal: JoinsTransactions,
  given: object,
  destination: string,
  items: readonly Item[],
  writesOf: (items: readonly Item[]) => readonly StreamWrite[],
): Promise<void> {
  if (!journal.appendIn) {
    throw new TypeError(
      'transaction requires the PostgreSQL journal or that of a cluster; on another, pass writes() to journal.append',
    );
  }
  const keyOf = (item: Item) => (journal.appendOnceIn ? (item?.key ?? undefined) : undefined);
  if (items.length > 0 && items.every((item) => keyOf(item) === undefined)) {
    await journal.appendIn(given, writesOf(items), NO_ORDER);
    return;
  }
  const groups = new Map<string | undefined, Item[]>();
  for (const item of items) {
    const key = keyOf(item);
    if (!groups.get(key)?.push(item)) groups.set(key, [item]);
  }
  // All are validated before the first is appended.
  const appends = [...groups].map(([key, group]) => ({
    writes: writesOf(group),
    orderKey: key === undefined ? undefined : orderKeyOf(key, destination),
  }));
  await Promise.all(
    appends.map(({ writes, orderKey }) => journal.appendIn!(given, writes, { orderKey })),
  );
}
