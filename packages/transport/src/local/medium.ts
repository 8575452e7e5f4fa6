/**
 * What differs between threads, processes and tabs: how a packet is posted, and how the death of a
 * node is noticed. local-transport.ts builds the rest of a transport on it.
 *
 * A medium must deliver the packets between two nodes once and in order until one of them leaves,
 * and must report a node as joined before it delivers that node's first packet.
 */
import { TransportError } from '../errors.ts';
import type { NodeId } from '../transport.ts';

/**
 * Identifies one opened transport, and is never reused. A restarted node keeps its id but gets a
 * new address, so it receives nothing that was meant for its predecessor.
 */
export type Address = string;

/** A frame of messages, or a step of the flow control in link.ts. */
export type Packet = Uint8Array | { readonly probe: number } | { readonly ack: number };

/** The node that joins, and its listeners. */
export interface Endpoint {
  readonly self: NodeId;
  readonly network: string;
  /** Aborted when the attempt to join has timed out. */
  readonly timeout: AbortSignal;
  joined(address: Address, id: NodeId): void;
  left(address: Address): void;
  received(from: Address, packet: Packet): void;
}

export interface Attachment {
  /** Never throws: a packet for a node that has left is dropped. */
  post(to: Address, packet: Packet): void;
  /** Sends the packets that `post` holds back until the end of the tick, if it does. */
  flush?(): void;
  /** Tells the other nodes, and frees the id. */
  leave(): void | Promise<void>;
}

/** Joins a network. */
export type Medium = (endpoint: Endpoint) => Promise<Attachment>;

export function idInUse({ self, network }: Endpoint): TransportError {
  return new TransportError(
    'TRANSPORT_NODE_ID_IN_USE',
    `node '${self}' is on the network '${network}' already; use another id, or close that node first`,
  );
}
