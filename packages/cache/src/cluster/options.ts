import {
  callable,
  type Fields,
  integer,
  name,
  number,
  positive,
  required,
  TRANSPORT,
  VIEW_OR_GETTER,
} from '@ds/internal';
import type { Transport } from '@ds/transport';
import { CACHE_FIELDS, type CacheOptions } from '../options.ts';
import type { ClusterView } from './view.ts';

/** Options that have the same meaning as in `Cache`. */
type LocalOptions<V> = Pick<
  CacheOptions<string, V>,
  | 'maxEntries'
  | 'maxWeight'
  | 'weigh'
  | 'ttlMs'
  | 'ttlJitter'
  | 'missingTtlMs'
  | 'loadTimeoutMs'
  | 'policy'
  | 'clock'
  | 'random'
>;

/**
 * The options of `new ClusterCache`. Those that it shares with {@link Cache} have the same meaning.
 */
export interface ClusterCacheOptions<V> extends LocalOptions<V> {
  /** Connects the nodes: from `@ds/transport-ws`, or `@ds/transport/memory` in tests. */
  readonly transport: Pick<Transport, 'self' | 'channel' | 'onPeer' | 'problemWith'> &
    Partial<Pick<Transport, 'peers'>>;
  /**
   * Assigns keys to owners: a `HashRing`, or a function that returns the current one, such as the
   * `view` of `openRing`. The function is called often, so it must be cheap. It must return `undefined` while this node cannot know
   * the view, for example when it is partitioned from the membership service.
   */
  readonly view: ClusterView | (() => ClusterView | undefined);
  /** Caches with the same name form one cluster cache, one per node. @default 'cache' */
  readonly name?: string;
  /**
   * How long a disconnected node may serve its copies, and therefore how long a deletion waits for
   * a crashed node. @default 3_000
   */
  readonly leaseMs?: number;
  /**
   * Maximum time for a new view to reach all nodes. At most two thirds of `leaseMs`. @default 1_000
   */
  readonly viewLagMs?: number;
  /** Maximum clock rate error: 0.01 is 1%. @default 0.01 */
  readonly maxClockDrift?: number;
  /**
   * Maximum number of this node's keys that other nodes may hold. Beyond it, the least recently
   * requested keys are recalled. @default 100_000
   */
  readonly maxTrackedKeys?: number;
  /**
   * Called once for each owner that has never been connected, as when the view's names differ from
   * the transport's, for each that has never answered, and for each peer that keeps using another view.
   * It is also told, at most once a minute, that this process stalled beyond its leases during a load.
   * @default console.warn
   */
  readonly onProblem?: ((problem: string) => void) | undefined;
}

const { maxEntries, maxWeight, weigh, ttlMs, ttlJitter } = CACHE_FIELDS;
const { missingTtlMs, loadTimeoutMs, policy, clock, random } = CACHE_FIELDS;

export const CLUSTER_FIELDS: Fields<ClusterCacheOptions<never>> = {
  maxEntries,
  maxWeight,
  weigh,
  ttlMs,
  ttlJitter,
  missingTtlMs,
  loadTimeoutMs,
  policy,
  clock,
  random,
  transport: required(TRANSPORT),
  view: required(VIEW_OR_GETTER),
  name,
  leaseMs: positive,
  viewLagMs: number(0),
  maxClockDrift: number(0, 0.5),
  maxTrackedKeys: integer(1),
  onProblem: callable,
};
