/** The contract of a file in `topologies/`: how one node opens its part of the store. */
import type { Ack, Consistency, Kv } from '@ds/kv';
import type { FileSystem } from '@ds/storage';
import type { Transport } from '@ds/transport';
import type { ShardChange, SlotMap } from './shards.ts';

export interface Topology {
  /** The value of `--topology`, and the name of the file. */
  readonly name: string;
  readonly title: string;
  /** One or two sentences for the page. */
  readonly summary: string;
  /** Whether its members have `sharding`. The scenario then also adds and drains a shard. */
  readonly isSharded?: boolean;
  /** Whether it also runs the bank workload. Requires `isSharded`. */
  readonly hasBank?: boolean;
  /** Runs in every node process, also after a restart. */
  open(context: NodeContext): Promise<Member>;
}

export interface View {
  readonly epoch: number;
  readonly nodes: string[];
}

export interface NodeContext {
  readonly self: string;
  /** The initial members. A node that is added later is not among them. */
  readonly view: View;
  readonly transport: Transport;
  /** This node's data directory, which survives `kill -9`. */
  readonly disk: { readonly fileSystem: FileSystem; readonly directory: string };
  /** Liveness according to gossip. */
  isAlive(node: string): boolean;
}

export interface Member {
  readonly kv: Kv;
  /** The levels that the carts use. @default the store's strongest */
  readonly levels?: { readonly consistency?: Consistency; readonly ack?: Ack };
  status(): MemberStatus;
  /** Admits `node`, which `view` includes. Called on the leader, if any, until it succeeds. */
  grow?(node: string, view: View): Promise<unknown>;
  /** The writes that failovers discarded on this node. Required if a failover can lose writes. */
  lostWrites?(): AsyncIterable<{
    readonly changes: readonly { readonly value: Uint8Array | undefined }[];
  }>;
  /** Speeds up convergence before the final read. */
  repair?(): Promise<unknown>;
  readonly sharding?: Sharding;
}

export interface Sharding {
  shardOf(key: string): string;
  map(signal: AbortSignal): Promise<SlotMap>;
  /** Finishes any interrupted plan first. Idempotent. */
  change(change: ShardChange, onProgress: () => void): Promise<void>;
}

export interface MemberStatus {
  /** Shown on the page. Faults hit a `leader`, `head` or `server`; a `client` holds no data. */
  readonly role: string;
  /** Shown on the page under their names, such as `hints`. */
  readonly counters?: Readonly<Record<string, number>>;
  /** By shard: the role of this node's replica, if it has one, and the requests that it has routed. */
  readonly shards?: Readonly<
    Record<string, { readonly role: string | undefined; readonly requests: number }>
  >;
}
