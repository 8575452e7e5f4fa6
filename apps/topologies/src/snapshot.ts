/** The state that the page receives several times per second. */
import type { AnomalyResult } from './bank/anomalies.ts';
import type { Ledger } from './bank/ledger.ts';
import type { FaultPeriod } from './history.ts';
import type { SlotMap } from './shards.ts';
import type { TransportName } from './transports.ts';
import type { Result } from './verdict.ts';

export const TIMELINE_MS = 15_000;
export const BUCKET_MS = 250;

export interface NodeSnapshot {
  readonly id: string;
  readonly state: 'up' | 'starting' | 'dead';
  readonly isIsolated: boolean;
  readonly isSlow: boolean;
  readonly role: string;
  readonly counters: Readonly<Record<string, number>>;
  /** Items that another node's replica has and this one lacks. */
  readonly lag: number;
  /** The peers that this node's gossip suspects or has declared dead. */
  readonly suspected: readonly string[];
  /** By sender. */
  readonly messagesPerSecond: Readonly<Record<string, number>>;
  /** Writes through this node by start time, in buckets of `BUCKET_MS`, newest first. */
  readonly timeline: readonly { readonly ok: number; readonly failed: number }[];
}

export interface ShardSnapshot {
  readonly id: string;
  /** A `spare` shard is not in the map. */
  readonly state: 'active' | 'draining' | 'spare';
  /** The replicas that are up. */
  readonly replicas: readonly { readonly node: string; readonly leads: boolean }[];
  /** Summed over the routers of all nodes. */
  readonly requestsPerSecond: number;
}

export interface ShardingSnapshot {
  readonly map: SlotMap;
  readonly shards: readonly ShardSnapshot[];
  readonly isChanging: boolean;
}

export interface ClusterSnapshot {
  readonly sharding?: ShardingSnapshot | undefined;
  readonly nodes: readonly NodeSnapshot[];
  /** Times are in milliseconds before now. */
  readonly faults: readonly (Pick<FaultPeriod, 'kind' | 'node'> & {
    readonly fromMs: number;
    readonly toMs: number;
  })[];
}

export interface Snapshot extends ClusterSnapshot {
  readonly topologies: readonly { name: string; title: string; summary: string }[];
  readonly transport: TransportName;
  readonly current: string;
  /** `manual`: the fault buttons are enabled. `busy`: a manual run is starting or finishing. */
  readonly mode: 'scripted' | 'manual' | 'busy';
  /** Present while the bank is open. */
  readonly bank: Ledger | undefined;
  readonly anomalies: readonly AnomalyResult[];
  readonly narration: string;
  readonly results: readonly Result[];
  /** The latest run with the user's own faults. */
  readonly manualResult: Result | undefined;
}
