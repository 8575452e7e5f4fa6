/** Indexes on an unsharded `Kv`: a sharded store with one shard, which also holds the map. */
import { anything, argument, checkOptions, object, required } from '@ds/internal';
import { type Kv, KvError } from '@ds/kv';
import type { IndexMethods } from './indexes/methods.ts';
import { openSharded } from './open.ts';
import { anyKv, checkShardedOptions, type ShardedOptions } from './options.ts';
import { isMovable } from './shards.ts';

/** Options of {@link openIndexed}. */
export interface IndexedOptions extends Pick<ShardedOptions, 'timeoutMs' | 'clock' | 'random'> {
  /** The index definitions, by name. */
  readonly indexes: NonNullable<ShardedOptions['indexes']>;
  /** Identifies the store, as in `openSharded`. @default 'indexed' */
  readonly name?: string | undefined;
}

/** A store with secondary indexes. Its versions differ from those of the underlying `Kv`. */
export interface IndexedKv extends Kv, IndexMethods {}

/**
 * Adds secondary indexes to a store, which may hold data. From then on it must be used only through
 * `openIndexed`. Closing the result leaves `kv` open.
 *
 * @throws {KvError} `KV_UNSUPPORTED` without linearizable reads, conditions and atomic batches
 * @example
 * ```ts
 * const byCity = { keys: (value: Uint8Array) => [JSON.parse(Buffer.from(value).toString()).city] };
 * const users = await openIndexed(kv, { indexes: { byCity } });
 * await users.index('byCity').build();
 * ```
 */
export async function openIndexed(kv: Kv, options: IndexedOptions): Promise<IndexedKv> {
  argument('openIndexed: the store', kv, anyKv);
  const { name = 'indexed', ...rest } = checkOptions<IndexedOptions>('openIndexed', options, {
    indexes: required(object('an object')),
    // `openSharded` validates these.
    name: anything,
    timeoutMs: anything,
    clock: anything,
    random: anything,
  });
  const sharded = { ...rest, name, map: kv, shards: { main: kv } };
  checkShardedOptions('openIndexed', sharded);
  if (!isMovable(kv.guarantees)) {
    const message =
      'indexes need linearizable reads, conditions and batches that span the store; use a stronger store, or pass indexes to openSharded';
    throw new KvError('KV_UNSUPPORTED', message);
  }
  const {
    guarantees,
    get,
    range,
    put,
    delete: remove,
    batch,
    watch,
    close,
    index,
    transactionHooks,
  } = await openSharded(sharded);
  return {
    guarantees: Object.freeze({ ...guarantees, atomic: 'store' }),
    get,
    range,
    put,
    delete: remove,
    batch,
    watch,
    close,
    index,
    ...(transactionHooks && { transactionHooks }),
    [Symbol.asyncDispose]: close,
  };
}
