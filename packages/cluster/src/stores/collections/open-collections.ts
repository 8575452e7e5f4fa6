/**
 * Collections are a view of one store, with no format of their own. A collection's records are the
 * keys with its prefix, and its index `byEmail` is the store's index `users.byEmail` on that prefix.
 */

import {
  anything,
  argument,
  callable,
  checkOptions,
  type Fields,
  isPlainObject,
  object,
  oneOf,
  signal,
  validator,
} from '@ds/internal';
import type { ClusterHandle } from '../../interfaces/cluster.ts';
import type { StoreIndex } from '../../interfaces/store.ts';
import { OrderedCalls } from '../client/ordered-calls.ts';
import { SCOPE } from '../transaction-outbox.ts';
import { COLLECTION_NAME, type CollectionOptions } from './collection-definition.ts';
import type {
  CollectionDefinitions,
  Collections,
  OpenCollectionsOptions,
} from './collection-interfaces.ts';
import {
  pagedSource,
  type Source,
  storeWriter,
  transactionSource,
  transactionWriter,
  type Writer,
} from './sources.ts';
import { CollectionView, type Resolved, writesOf } from './views.ts';

/** The other members of the handle, of `tx` and of a snapshot. */
const RESERVED = ['store', 'transaction', 'snapshot', 'attempt', 'signal', 'close', 'then'];
const DEFINITIONS = validator<CollectionDefinitions>(
  'an object of results of collection(), by name',
  (value) =>
    isPlainObject(value) &&
    Object.values(value as object).every(
      (each) => typeof each?.index === 'function' && isPlainObject(each.indexes),
    ),
);
/** `store` validates their values. */
const OPTIONS: Fields<OpenCollectionsOptions> = {
  topology: oneOf('raft', 'single'),
  replicas: anything,
  shards: anything,
  splitAt: anything,
  partitionDelimiter: anything,
  engine: anything,
  changes: anything,
  buildIndexes: anything,
  signal,
  timeoutMs: anything,
};

/**
 * Opens or creates the store `name`, and divides it into typed [collections](../../../docs/collections.md).
 *
 * @example
 * ```ts
 * const shop = await openCollections(cluster, 'shop', {
 *   users: collection<User>().index('byEmail', 'email', { unique: true }),
 *   orders: collection<Order>().index('byUser', ['user', 'placedAt']),
 * });
 * await shop.transaction(async (tx) => {
 *   await tx.users.put('ada', { email: 'ada@example.com' });
 *   await tx.orders.put('7', { user: 'ada', placedAt: Date.now() });
 * });
 * ```
 */
export async function openCollections<const Definitions extends CollectionDefinitions>(
  cluster: Pick<ClusterHandle, 'store'>,
  name: string,
  definitions: Definitions,
  options?: OpenCollectionsOptions,
): Promise<Collections<Definitions>> {
  argument(
    'openCollections: the cluster',
    cluster,
    object('a member or client of a cluster', 'store'),
  );
  const collections = resolve(
    argument('openCollections: the collections', definitions, DEFINITIONS),
  );
  const {
    buildIndexes,
    signal,
    timeoutMs,
    topology = 'raft',
    ...rest
  } = checkOptions('openCollections', options, OPTIONS);
  const indexes = collections.flatMap(({ name: owner, prefix, indexes: own }) =>
    Object.entries(own).map(([index, spec]) => [`${owner}.${index}`, { ...spec, prefix }] as const),
  );
  const definition = { ...rest, topology, indexes: Object.fromEntries(indexes) };
  const opening = { buildIndexes, signal, timeoutMs };
  const store = await cluster.store<unknown>(name, definition, { ...opening, encoding: 'json' });
  const viewsOf = (source: Source, writer?: Writer): object =>
    Object.fromEntries(
      collections.map((each) => {
        const view = new CollectionView(each, source);
        return [each.name, writer ? Object.assign(view, writesOf(each, writer)) : view];
      }),
    );

  return {
    ...viewsOf(pagedSource(store), storeWriter(store)),
    store,
    async transaction(body, runOptions) {
      argument('transaction: the body', body, callable);
      return store.transaction(async (tx) => {
        const calls = new OrderedCalls();
        const result = await body({
          ...viewsOf(transactionSource(tx, calls), transactionWriter(tx, calls)),
          [SCOPE]: Object(tx)[SCOPE],
          attempt: tx.attempt,
          get signal() {
            return tx.signal;
          },
        } as never);
        await calls.finish();
        return result;
      }, runOptions);
    },
    async snapshot(snapshotOptions) {
      const snapshot = await store.snapshot(snapshotOptions);
      return {
        ...viewsOf(pagedSource(snapshot)),
        close: snapshot.close,
        [Symbol.asyncDispose]: snapshot.close,
      };
    },
  } as Collections<Definitions>;
}

function resolve(definitions: CollectionDefinitions): Resolved[] {
  const all = Object.entries(definitions).map(([name, definition]): Resolved => {
    argument('openCollections: the name of a collection', name, COLLECTION_NAME);
    if (RESERVED.includes(name)) {
      throw new RangeError(
        `openCollections: a collection cannot be named '${name}'; rename it, and keep its prefix`,
      );
    }
    const { prefix = `${name}/`, ttlMs, schema } = definition.options as CollectionOptions<unknown>;
    return {
      name,
      prefix,
      ttlMs,
      schema,
      indexes: definition.indexes as Record<string, StoreIndex>,
    };
  });
  for (const one of all) {
    const other = all.find((each) => each !== one && each.prefix.startsWith(one.prefix));
    if (other === undefined) continue;
    throw new RangeError(
      `openCollections: the prefix '${one.prefix}' of '${one.name}' includes the keys of '${other.name}'; change one of them`,
    );
  }
  return all;
}
