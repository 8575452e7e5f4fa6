/** The public API of indexes: validates arguments and dispatches by scope. */
import {
  signal as abortSignal,
  argument,
  callable,
  checkOptions,
  hasMethods,
  oneOf,
  validator,
  word,
} from '@ds/internal';
import { KvError } from '@ds/kv';
import type { TransactionHooks } from '@ds/kv/intents';
import { hasCode, ShardError } from '../errors.ts';
import { definitionOf, type ListedIndex, notReady } from '../index-entries/definition.ts';
import { type IndexPage, type IndexQuery, planQuery } from '../index-entries/query.ts';
import type { Router } from '../routing/router.ts';
import type { GlobalIndexes, IndexLag } from './global/global.ts';
import {
  build,
  drop,
  type IndexBuildOptions,
  type IndexCallOptions,
  type IndexReadOptions,
  type IndexReport,
  listed,
} from './lifecycle.ts';
import type { LocalIndexes } from './local.ts';
import { transactionHooks } from './transaction-hooks.ts';

/**
 * One secondary index. Each change of its state is published on the diagnostics channel
 * `ds:shard:index` as `{ name, index, state }`, and each error of a global index's indexer on
 * `ds:shard:indexer-error` as `{ name, index, error }`.
 */
export interface Index {
  /**
   * Reads one page. Rejects with `SHARD_INDEX_NOT_READY` until the index is built. A record appears
   * once for each matching index key.
   *
   * @example
   * ```ts
   * const { entries, cursor } = await store.index('byCity').query({ prefix: ['Oslo'], limit: 20 });
   * ```
   */
  query(query?: IndexQuery, options?: IndexReadOptions): Promise<IndexPage>;
  /**
   * Creates the index, and adds the entries of existing records. It first adds the index to the
   * shard map, and makes the shards reject writers that have not seen it there. Writes and moves
   * continue, and the versions of records do not change. For a global index, the call resolves when
   * the entries of all existing records have reached `store`. It has no effect if the index is
   * ready.
   *
   * After a crash, an abort or a record that the function rejects, call it again on any router: it
   * resumes from a checkpoint in the map.
   */
  build(options?: IndexBuildOptions): Promise<void>;
  /**
   * Compares all entries with the function's result for every record, and changes nothing.
   * Concurrent writes and moves cause no false report. A pending entry of a global index is neither
   * missing nor extra, so wait for {@link lag} first. To repair an index, drop and build it.
   */
  verify(options?: IndexCallOptions): Promise<IndexReport>;
  /**
   * How far a global index is behind its records. It reads every range and every marker. For a
   * local index both numbers are 0.
   */
  lag(options?: IndexCallOptions): Promise<IndexLag>;
  /**
   * Deletes all entries of the index, and then removes it from the shard map. If it is interrupted,
   * call it again on any router. A router without the definition can drop an index, but leaves the
   * entries of a global one in `store`.
   */
  drop(options?: IndexBuildOptions): Promise<void>;
  /** The state in the current map; undefined if the index is not listed. */
  state(options?: IndexCallOptions): Promise<ListedIndex['state'] | undefined>;
}

export interface IndexMethods {
  /** Returns the handle of the index with this name. */
  index(name: string): Index;
  /** For `@ds/txn`. A wrapper of the store should pass it on. */
  readonly transactionHooks?: TransactionHooks;
}

export function indexMethods(
  router: Router,
  drivers: { readonly local: LocalIndexes; readonly global: GlobalIndexes },
): IndexMethods {
  const { local, global } = drivers;
  const callOptions = (who: string, given?: IndexCallOptions) =>
    checkOptions(who, given, { signal: abortSignal });
  const buildOptions = (who: string, given?: IndexBuildOptions) =>
    checkOptions(who, given, { signal: abortSignal, onProgress: callable });

  /** Advises `build()` only if this router could run it. */
  function unusable(name: string, index: ListedIndex | undefined): ShardError {
    const { definitions } = router.options;
    if (index || definitions.has(name)) return notReady(name, index);
    const known = new Set([...definitions.keys(), ...router.map.indexes.map((each) => each.name)]);
    const message = `there is no index '${name}' (known: ${[...known].join(', ') || 'none'}); correct the name, or define it in indexes and build it`;
    return new ShardError('SHARD_INDEX_NOT_READY', message);
  }

  /**
   * Returns the map's record of an index, and rejects unless the index is built. The cached map may
   * wrongly show it as built, but the shards then reject the reads that follow.
   */
  async function ready(name: string, signal: AbortSignal | undefined): Promise<ListedIndex> {
    router.signal.throwIfAborted();
    signal?.throwIfAborted();
    let index = listed(router.map, name);
    if (index?.state !== 'ready') index = listed(await router.refresh(signal), name);
    if (index?.state !== 'ready') throw unusable(name, index);
    return index;
  }

  /** Repeats `use` if the index has been dropped and built again. */
  async function whenReady<T>(
    name: string,
    signal: AbortSignal | undefined,
    use: (index: ListedIndex) => Promise<T>,
  ): Promise<T> {
    for (;;) {
      const index = await ready(name, signal);
      try {
        return await use(index);
      } catch (error) {
        if (!hasCode(error, 'SHARD_INDEX_NOT_READY') || listed(router.map, name) === index)
          throw error;
      }
    }
  }

  return {
    transactionHooks: transactionHooks(router, ready, local.admitted),
    index(given) {
      const name = argument('index: the name', given, word(100));
      return {
        async query(query, options) {
          const interval = planQuery(name, query);
          const cursor = query?.cursor;
          const { reads } = router.limits;
          const { consistency = reads[0]!, ...rest } = checkOptions('query', options, {
            consistency: oneOf('linearizable', 'quorum', 'session', 'stale'),
            bookmark: validator('a Bookmark', (value) =>
              hasMethods(value, 'positions', 'advance', 'forget'),
            ),
            signal: abortSignal,
          });
          if (!reads.includes(consistency)) {
            throw new KvError(
              'KV_UNSUPPORTED',
              `this store does not offer '${consistency}' reads; use ${reads.join(' or ')}`,
            );
          }
          return whenReady(name, rest.signal, (index) => {
            // Only now is it known which index of this name the cursor must belong to.
            if (cursor) planQuery(name, { cursor, reverse: interval.reverse }, index.id);
            return drivers[index.scope].query(index, interval, { ...rest, consistency });
          });
        },
        async build(options) {
          const checked = buildOptions('build', options);
          if (router.map.fixed) {
            throw new KvError(
              'KV_UNSUPPORTED',
              'indexes need shards with linearizable reads, conditions and atomic batches; use stronger stores',
            );
          }
          await build(router, drivers, name, checked);
        },
        async verify(options) {
          const call = callOptions('verify', options);
          definitionOf(router.options.definitions, name);
          return whenReady(name, call.signal, (index) => drivers[index.scope].verify(index, call));
        },
        drop: async (options) => drop(router, drivers, name, buildOptions('drop', options)),
        async lag(options) {
          const call = callOptions('lag', options);
          const index = listed(await router.refresh(call.signal), name);
          if (!index) throw unusable(name, index);
          return index.scope === 'global' ? global.lag(index, call) : { records: 0, ageMs: 0 };
        },
        state: async (options) =>
          listed(await router.refresh(callOptions('state', options).signal), name)?.state,
      };
    },
  };
}
