/** What the scenarios need from a protocol: a replicated set of unique items on three nodes. */
import type { Transport } from '@ds/transport';
import type { Disk } from './engines.ts';

export const NODES: readonly string[] = ['a', 'b', 'c'];

export interface NodeContext {
  readonly transport: Transport;
  readonly disk: Disk;
  /** Aborted when the node stops. */
  readonly signal: AbortSignal;
  /** Keeps a warning for the message of a failed wait. */
  onProblem(problem: unknown): void;
}

export interface Replica {
  /**
   * Resolves with whether the write was acknowledged. An unacknowledged write may still take
   * effect. Rejects on any error that an outage does not explain.
   */
  add(item: string): Promise<boolean>;
  /** This node's own copy: the items and any other state, in an order that all nodes share. */
  contents(): Promise<string[]>;
  isLeader?(): boolean;
  /** Takes over from a stopped leader, if the protocol does not do so itself. */
  promote?(): Promise<unknown>;
  close(): Promise<void>;
}

/** The state of one test. */
export interface Deployment {
  /** Starts or restarts a node. */
  open(context: NodeContext): Promise<Replica>;
  /** Runs the protocol's own checker, once the replicas have converged. */
  check?(): Promise<void>;
}

export interface Protocol {
  readonly name: string;
  readonly usesEngine: boolean;
  /** Whether two nodes acknowledge writes while the leader, or any one node, is stopped. */
  readonly toleratesOutage: boolean;
  deploy(): Promise<Deployment>;
}
