/**
 * Types shared by network.ts, connections.ts and transport.ts: a node, its transport endpoint, and
 * one direction of a link.
 */
import type { NodeId } from '@ds/transport';
import type { Owner, SimEvent } from '../kernel/event-queue.ts';
import type { LinkOptions } from './network-options.ts';

/** One end of a connection: the network's view of a transport. */
export interface Endpoint {
  readonly owner: Owner;
  /** Whether peers can detect the close without a timeout: it closed cleanly or has restarted. */
  readonly saidGoodbye: boolean;
  /** The incarnation of the connection with `peer`, as this end sees it. */
  incarnationOf(peer: NodeId): number | undefined;
  connect(direction: Direction, incarnation: number): void;
  disconnect(peer: NodeId, incarnation: number): void;
  deliver(from: NodeId, channel: string, message: unknown): void;
  drain(peer: NodeId): void;
}

/** The network's view of a node. */
export interface NetworkNode {
  readonly id: NodeId;
  readonly index: number;
  readonly paused: boolean;
  readonly held: SimEvent[];
  readonly eventMs: number;
  freeAtMs: number;
  /** Endpoint of the current incarnation; undefined if the node is down or has closed it. */
  readonly transport: Endpoint | undefined;
}

/** Delivers the messages that a transport accepts. */
export interface Carrier {
  readonly maxMessageBytes: number;
  /** Queues a message or reports backpressure. `connection` is 0 for a loopback message. */
  submit(
    direction: Direction,
    connection: number,
    channel: string,
    message: unknown,
    bytes: number,
  ): 'queued' | 'saturated';
}

/** One direction of a link, with the state of its message queue. */
export class Direction {
  readonly from: NetworkNode;
  readonly to: NetworkNode;
  /** Cut by a partition or a block. */
  cut = false;
  /** Whether the link is flapping and currently down. */
  down = false;
  /** No message is delivered before this time. */
  cloggedUntilMs = -1;
  /** Time at which the last queued byte has been transmitted. */
  freeAtMs = 0;
  queuedBytes = 0;
  saturated = false;
  lastArrivalMs = 0;
  /** Per-link options, and their merge with the network's options. */
  overrides: Partial<LinkOptions> | undefined;
  settings: LinkOptions | undefined;
  /**
   * `latest` names the link and send time of the latest message, and `burst` counts the messages
   * sent at that time. Together they select each message's own random stream.
   */
  latest = '';
  burst = 0;

  constructor(from: NetworkNode, to: NetworkNode) {
    this.from = from;
    this.to = to;
  }

  get blocked(): boolean {
    return this.cut || this.down;
  }
}
