/**
 * The hooks that a router offers to `@ds/txn`. They give access to keys that always stay in one
 * shard (routing/pinned.ts), and to the raw entries of local indexes.
 */
import { KvError } from '@ds/kv';
import type { IndexedAs, IndexScan, TransactionHooks } from '@ds/kv/intents';
import { compare, concat, contains, successor } from '../format/keys.ts';
import { definitionOf, indexKeysOf, type ListedIndex } from '../index-entries/definition.ts';
import { decodeIndexKey, type IndexPart } from '../index-entries/encoding.ts';
import { type IndexQuery, planQuery } from '../index-entries/query.ts';
import { readStamps } from '../index-entries/removals.ts';
import { pinnedPrefixes } from '../routing/pinned.ts';
import type { Router } from '../routing/router.ts';
import { storedIndexKeys } from './committed.ts';
import { gather } from './scatter.ts';
import { addedKeys } from './unique.ts';

/**
 * Creates the hooks through which `@ds/txn` uses a router's indexes.
 *
 * @param ready resolves to the map's record of an index, and rejects unless the index is built
 * @param admitted receives the ids of the transactions that may add keys to unique indexes
 */
export function transactionHooks(
  router: Router,
  ready: (name: string, signal: AbortSignal) => Promise<ListedIndex>,
  admitted: Set<string>,
): TransactionHooks {
  return {
    pinnedPrefixes: () => pinnedPrefixes(router),
    noteCoordinator: () => router.transactionFlags.noteCoordinator(),
    showIntents() {
      router.showsIntents = true;
    },
    async scanIndex(name, bounds, signal) {
      const index = await ready(name, signal);
      if (index.scope === 'local') return scanOf(router, index, bounds);
      const message = `index '${name}' is global, and lags behind its records; query it outside the transaction, or define a local index`;
      throw new KvError('KV_UNSUPPORTED', message);
    },
    indexKeys: (key, value) => localIndexKeys(router, key, value),
    admitUniqueKeys(id) {
      admitted.add(id);
      return () => void admitted.delete(id);
    },
    uniqueScans: (key, before, after) =>
      router.map.indexes.flatMap((index) => {
        const definition = router.options.definitions.get(index.name);
        if (!definition?.unique || index.state === 'dropping') return [];
        return addedKeys(index.name, definition, key, before, after).map((indexKey) =>
          // A scan of a `'ready'` index fails if the index starts being dropped. The uniqueness
          // check must not fail for that reason, so it scans the index as `'building'`.
          scanOf(router, { ...index, state: 'building' }, { eq: decodeIndexKey(indexKey).parts }),
        );
      }),
  };
}

export function localIndexKeys(router: Router, key: Uint8Array, value: Uint8Array): IndexedAs[] {
  return router.map.indexes.flatMap(({ name, scope, state }) => {
    const definition = router.options.definitions.get(name);
    if (!definition || scope !== 'local' || state === 'dropping') return [];
    const isUnique = definition.unique === true;
    const keys = storedIndexKeys(name, definition, value, key, true);
    return [...keys.values()].map(({ indexKey }) => ({ index: name, indexKey, isUnique }));
  });
}

function scanOf(router: Router, index: ListedIndex, query: IndexQuery): IndexScan {
  const { gte, lt } = planQuery(index.name, query);
  const definition = definitionOf(router.options.definitions, index.name);
  const whole = query.eq !== undefined ? query.eq : Array.isArray(query.prefix) ? query.prefix : [];
  const leading = (Array.isArray(whole) ? whole : [whole]) as IndexPart[];
  return {
    index: index.name,
    interval: { gte, lt },
    entriesOf: (key, value) =>
      indexKeysOf(index.name, definition, value, key)
        .map((bytes) => ({
          position: concat(bytes, key),
          key,
          indexKey: decodeIndexKey(bytes).parts,
        }))
        .filter(({ position }) => contains({ start: gte, end: lt }, position)),
    async read({ after, limit, reverse, signal }) {
      const rest = {
        gte: after && !reverse ? successor(after) : gte,
        lt: after && reverse ? after : lt,
      };
      if (compare(rest.gte, rest.lt) >= 0) return [];
      return gather(router, index, { ...rest, limit, reverse }, { signal });
    },
    removals: (signal) => readStamps(router, index.id, leading, signal),
  };
}
