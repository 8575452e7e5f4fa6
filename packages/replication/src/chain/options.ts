/** The options of a chain node and their defaults. */

import type { Clock } from '@ds/clock';
import {
  arrayOf,
  type Fields,
  integer,
  number,
  object,
  positive,
  required,
  withDefaults,
  word,
} from '@ds/internal';
import { type Guarantees, type Kv, KvError } from '@ds/kv';
import type { WithTypedView } from '@ds/storage';
import type { NodeId } from '@ds/transport';
import { checkReplicaOptions, REPLICA_FIELDS, type ReplicaOptions } from '../replica-options.ts';

/**
 * Options of {@link openChain}. The heartbeat interval is a quarter of the least of `leaseMs`,
 * `failureTimeoutMs` and `timeoutMs`, and each node reads the view once per heartbeat.
 */
export interface ChainOptions extends ReplicaOptions {
  /**
   * Holds the view. Needs linearizable reads and conditions, and writes that survive its failovers.
   * It is not closed with the store.
   */
  readonly authority: Kv;
  /** The nodes of a new chain, head first; at most 32. Ignored once the authority holds a view. */
  readonly nodes: readonly NodeId[];
  /** The authority's key for the view. @default `ds.chain/${cluster}` */
  readonly viewKey?: string;
  /**
   * The duration of a read lease, and the timeout of a call to the authority. Must be well above
   * the authority's latency.
   *
   * @default 1000
   */
  readonly leaseMs?: number;
  /** The bound on the rate error of every monotonic clock, as a fraction. @default 0.01 */
  readonly maxClockDrift?: number;
  /**
   * How long a node may be silent before it is removed. A node that receives heartbeats from fewer
   * than half of the members waits twice as long.
   *
   * @default 2 * leaseMs
   */
  readonly failureTimeoutMs?: number;
  /**
   * The fewest copies of an acknowledged write. Use the same value on every node.
   *
   * @default 2, or 1 if `nodes` has one entry
   */
  readonly minNodes?: number;
  /** The log retained for returning nodes, which otherwise copy a snapshot. @default 64 MiB */
  readonly maxLogBytes?: number;
  /**
   * The time limit of each read and write. A forwarded attempt that starts just before it can take
   * as long again.
   *
   * @default 10000
   */
  readonly timeoutMs?: number;
  /**
   * The prefix of the transport channels. Stores that share a transport need different names.
   *
   * @default 'ds.chain'
   */
  readonly name?: string;
  /** Times leases and heartbeats. Wall-clock time does not matter. @default systemClock */
  readonly clock?: Clock | undefined;
}

export interface Settings extends Required<ChainOptions> {
  readonly clock: Clock;
  readonly random: () => number;
  readonly self: NodeId;
  /** The interval of heartbeats and lease renewals. */
  readonly tickMs: number;
}

export const MAX_NODES = 32;

const FIELDS: Fields<ChainOptions> = {
  ...REPLICA_FIELDS,
  authority: required(object<Kv>('a Kv', 'get', 'put', 'batch')),
  nodes: required(arrayOf(word(128))),
  viewKey: word(512),
  leaseMs: positive,
  maxClockDrift: number(0, 0.5),
  failureTimeoutMs: positive,
  minNodes: integer(1, MAX_NODES),
  maxLogBytes: integer(1),
  name: word(48),
};

export function settingsOf(options: WithTypedView<ChainOptions>): Settings {
  const given = checkReplicaOptions('openChain', options, FIELDS);
  const { cluster, authority, nodes, leaseMs = 1000 } = given;
  const settings = withDefaults(given, {
    viewKey: `ds.chain/${cluster}`,
    leaseMs,
    maxClockDrift: 0.01,
    failureTimeoutMs: 2 * leaseMs,
    minNodes: Math.min(2, nodes.length),
    maxLogBytes: 64 * 2 ** 20,
    timeoutMs: 10_000,
    name: 'ds.chain',
  });
  const { minNodes, failureTimeoutMs, timeoutMs } = settings;
  if (nodes.length === 0 || nodes.length > MAX_NODES || new Set(nodes).size < nodes.length) {
    throw new RangeError(`nodes must list 1 to ${MAX_NODES} distinct ids, got [${nodes}]`);
  }
  if (minNodes > nodes.length) {
    throw new RangeError(`minNodes must be at most the ${nodes.length} nodes, got ${minNodes}`);
  }
  const { reads, conditions } = (authority.guarantees ?? {}) as Partial<Guarantees>;
  if (!(Array.isArray(reads) && reads.includes('linearizable') && conditions === true)) {
    const message =
      'the authority must offer linearizable reads and conditions; use Raft, etcd or PostgreSQL';
    throw new KvError('KV_UNSUPPORTED', message);
  }
  const tickMs = Math.min(leaseMs, failureTimeoutMs, timeoutMs) / 4;
  return { ...settings, nodes: [...nodes], tickMs };
}
