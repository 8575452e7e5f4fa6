/** Opens a two-tier cache whose shared tier is the cluster's leader. */
import { TieredCache, type TieredCacheOptions } from '@ds/cache/redis';
import {
  argument,
  CONTEXT,
  isPlainObject,
  positive,
  signal,
  validator,
  withoutContextFields,
} from '@ds/internal';
import type { ClusterHandle, WaitOptions } from '../interfaces/cluster.ts';
import { NAME } from '../interfaces/validators.ts';
import { LeaderTier } from './cache-client.ts';
import { adopt, awaitLeader, contextOf } from './open-service.ts';

/**
 * Options of {@link openCache}, as for a `TieredCache`. `maxEntries` and `maxWeight` bound this
 * process's memory; without either, it holds 10,000 values.
 */
export interface SharedCacheOptions<V>
  extends Omit<TieredCacheOptions<V>, 'tier' | 'clock' | 'random'>,
    WaitOptions {
  /** How long a call waits for the leader, before this process loads values alone. @default 2000 */
  readonly timeoutMs?: number | undefined;
}

const OPTIONS = validator<object>(
  'an object of options',
  (value) => isPlainObject(value) || CONTEXT in Object(value),
);
const MAX_ENTRIES = 10_000;

/**
 * Opens a cache that all members and clients with the same `name` share. One process at a time loads
 * a key, and no process serves a value for more than 5 seconds after its deletion.
 *
 * @example
 * ```ts
 * const users = await openCache<User>(cluster, 'users', { ttlMs: 60_000 });
 * const user = await users.fetch('ada', loadUser);
 * await users.delete('ada'); // in every process
 * ```
 */
export async function openCache<V = unknown>(
  cluster: ClusterHandle,
  name: string,
  options: SharedCacheOptions<V> = {},
): Promise<TieredCache<V>> {
  const context = contextOf('openCache', cluster);
  argument('openCache: the name', name, NAME);
  argument('openCache: the options', options, OPTIONS);
  const { timeoutMs = 2_000, signal: given, ...rest } = options;
  const local = withoutContextFields(rest, options);
  argument('openCache: timeoutMs', timeoutMs, positive);
  if (given !== undefined) argument('openCache: signal', given, signal);
  const { clock, random } = context;
  const tier = new LeaderTier(context, name, timeoutMs);
  const isBounded = local.maxEntries !== undefined || local.maxWeight !== undefined;
  const bound = isBounded ? {} : { maxEntries: MAX_ENTRIES };
  const cache = new TieredCache<V>({ ...local, ...bound, tier, clock, random });
  await awaitLeader(cluster, context, ['cache', name], given);
  await tier.start();
  return adopt(context, cache);
}
