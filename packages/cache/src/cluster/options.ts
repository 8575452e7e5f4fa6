import {
  callable,
  type Fields,
  integer,
  name,
  number,
  object,
  positive,
  required,
} from '@ds/internal';
import type { Transport } from '@ds/transport';
import { CACHE_FIELDS, type CacheOptions } from '../options.ts';
import type { ClusterView } from './view.ts';

/** Those of a cache in one process that mean the same here. */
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

export interface ClusterCacheOptions<V> extends LocalOptions<V> {
  readonly transport: Pick<Transport, 'self' | 'channel' | 'onPeer' | 'problemWith'>;
  /**
   * Who owns which key now. Asked often, so it returns what is at hand. `undefined` while this node
   * cannot know, such as when it is cut off from whoever decides on the nodes.
   */
  readonly view: () => ClusterView | undefined;
  /** Caches of the same name belong together, one on each node. @default 'cache' */
  readonly name?: string;
  /**
   * A node that is silent may serve what it holds for this long. So it is also how long a deletion
   * waits for a node that has crashed. @default 3_000
   */
  readonly leaseMs?: number;
  /** For how long some nodes may still go by an older view: two thirds of a lease at most. @default 1_000 */
  readonly viewLagMs?: number;
  /** By how much clocks run fast or slow: 0.01 is a percent. @default 0.01 */
  readonly maxClockDrift?: number;
  /**
   * Keys of this node that it lets others keep. Beyond that, the ones asked for longest ago are
   * recalled. @default 100_000
   */
  readonly maxTrackedKeys?: number;
}

const { maxEntries, maxWeight, weigh, ttlMs, ttlJitter } = CACHE_FIELDS;
const { missingTtlMs, loadTimeoutMs, policy, clock, random } = CACHE_FIELDS;

export const CLUSTER_FIELDS: Fields<ClusterCacheOptions<never>> = {
  ...{ maxEntries, maxWeight, weigh, ttlMs, ttlJitter },
  ...{ missingTtlMs, loadTimeoutMs, policy, clock, random },
  transport: required(object<Transport>('a Transport', 'channel', 'onPeer')),
  view: required(callable),
  name,
  leaseMs: positive,
  viewLagMs: number(0),
  maxClockDrift: number(0, 0.5),
  maxTrackedKeys: integer(1),
};
