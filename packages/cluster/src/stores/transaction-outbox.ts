/**
 * Lets the cluster's journal join a transaction of one of its stores, as the PostgreSQL journal
 * joins one of its database. Queues, topics and sagas find `appendIn` by its name. The protocol is in
 * replica/relay.ts of `@ds/raft-store`.
 */
import { CLUSTER_TRANSACTION, crc32 } from '@ds/internal';
import type { StreamWrite } from '@ds/journal';
import { checkWrites } from '@ds/journal/internal';
import type { JournalAppend } from '@ds/txn/internal';
import type { ClusterJournal } from '../interfaces/cluster.ts';

/** What a transaction's `tx` carries under {@link SCOPE}. A wrapper of `tx` copies it. */
export interface TransactionScope {
  /** The member or client that opened the store. */
  readonly cluster: object | undefined;
  /** See `hashOfStore`. */
  readonly store: string;
  readonly tx: {
    appendToJournal(request: JournalAppend): Promise<void>;
    /** Called by collections. */
    queryPage(index: string, query: unknown, options: unknown): Promise<unknown>;
    /** Called by `partOfTransaction` of `@ds/internal`. */
    dependOn(call: Promise<unknown>): void;
  };
}

export const SCOPE: typeof CLUSTER_TRANSACTION = CLUSTER_TRANSACTION;

type Order = Omit<JournalAppend, 'writes'>;

/** Names a store in the ids of its jobs and in its saga requests. A collision only adds a wait. */
export function hashOfStore(name: string): string {
  return crc32(new TextEncoder().encode(name)).toString(36);
}

/** @param untilRelayed see the function of that name in `@ds/internal` */
export function joiningTransactions(
  journal: ClusterJournal,
  cluster: object,
  untilRelayed: (store: string | undefined, signal: AbortSignal) => Promise<void>,
): ClusterJournal {
  function appendIn(
    transaction: object,
    writes: readonly StreamWrite[],
    order?: Order,
  ): Promise<void> {
    const scope = (transaction as { [SCOPE]?: TransactionScope })[SCOPE];
    if (scope === undefined) {
      throw new TypeError(
        'transaction must be the tx of store.transaction(), on a store of this cluster',
      );
    }
    if (scope.cluster !== cluster) {
      throw new TypeError(
        'transaction belongs to a store of another member or client; open the store and the service on the same one',
      );
    }
    checkWrites(writes);
    if (writes.some(({ expectedVersion }) => expectedVersion !== undefined)) {
      throw new TypeError('an append in a transaction of a store cannot have an expectedVersion');
    }
    return scope.tx.appendToJournal({ writes, orderKey: order?.orderKey, once: order?.once });
  }
  // The second name tells a caller that `once` is honoured.
  return Object.assign(journal, { appendIn, appendOnceIn: appendIn, untilRelayed });
}
