/** The messages between the supervisor and a node process, over the IPC channel. */

import type { ShardChange, SlotMap } from '../shards.ts';
import type { MemberStatus, View } from '../topology.ts';
import type { Declared } from '../verdict.ts';
import type { LinkFaults } from './faulty-transport.ts';
import type { TellerCalls } from './teller.ts';

export type NetworkSettings =
  /** The loopback ports of this node and its peers. */
  | { readonly kind: 'websocket'; readonly ports: Readonly<Record<string, number>> }
  | { readonly kind: 'nats'; readonly url: string; readonly serverPid: number };

export interface NodeSettings {
  readonly topology: string;
  readonly self: string;
  readonly view: View;
  readonly network: NetworkSettings;
  /** The cluster key, in hex. */
  readonly key: string;
  readonly directory: string;
  readonly faults: LinkFaults;
}

export interface NodeReport extends MemberStatus {
  /** Messages received since the process started, by sender. */
  readonly received: Readonly<Record<string, number>>;
  /** The peers that gossip suspects or has declared dead. */
  readonly suspected: readonly string[];
}

/** `app` is the level that the carts use; `weakest` shows the local replica, if there is one. */
export type ReadLevel = 'app' | 'strongest' | 'weakest';

/** Only the nodes of a topology with a bank answer the teller's calls. */
export interface NodeCalls extends TellerCalls {
  /** Idempotent. A router opens only when it can reach the shard map. */
  open(settings: NodeSettings): Promise<Declared>;
  /** Resolves with whether the write met a conflict. */
  add(cart: string, item: number, timeoutMs: number): Promise<boolean>;
  read(cart: string, level: ReadLevel, timeoutMs: number): Promise<number[]>;
  setFaults(faults: LinkFaults): Promise<void>;
  grow(node: string, view: View): Promise<void>;
  shardMap(timeoutMs: number): Promise<SlotMap>;
  /** With `'started'`, resolves at the first progress, and the change continues. */
  reshard(change: ShardChange, until: 'started' | 'done'): Promise<void>;
  repair(): Promise<void>;
  /** The items of the carts in this node's list of lost writes. */
  listedItems(): Promise<number[]>;
  report(): Promise<NodeReport>;
}

export interface Call {
  readonly id: number;
  readonly method: keyof NodeCalls;
  readonly args: readonly unknown[];
}

export interface Reply {
  readonly id: number;
  readonly result?: unknown;
  readonly error?: string;
}
