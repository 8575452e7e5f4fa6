/** Nodes on loopback sockets, each link through a proxy that tests can cut. */

import { reservePorts } from '@ds/internal/reserve-ports';
import type { NodeId } from '@ds/transport';
import {
  openWebSocketTransport,
  type WebSocketTransport,
  type WebSocketTransportOptions,
} from '../../src/index.ts';
import { Wire } from './wire.ts';

export const KEY: Uint8Array = new Uint8Array(32).fill(7);

/** Polls until `holds` is true. */
export async function until(holds: () => boolean, what = 'the awaited condition'): Promise<void> {
  for (let i = 0; i < 50_000; i += 1) {
    if (holds()) return;
    // Most conditions hold within a few event-loop ticks. After that, wait for timers.
    if (i < 100) await new Promise((resolve) => setImmediate(resolve));
    else await settle();
  }
  throw new Error(`${what} did not happen`);
}

/** Lets pending socket events and timers run. */
export function settle(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, 1));
}

export function open(
  self: NodeId,
  options: Partial<WebSocketTransportOptions> = {},
): Promise<WebSocketTransport> {
  return openWebSocketTransport({
    self,
    listen: { port: 0 },
    peers: {},
    key: KEY,
    backoff: { initialMs: 2, maxMs: 20 },
    // A stall of the test's process must not look like a dead peer.
    deadAfterMs: 30_000,
    onProblem: () => {},
    ...options,
  });
}

export interface ClusterOptions extends Partial<WebSocketTransportOptions> {
  /** If true, a joining node has no peers, and the existing nodes dial it after `setPeer`. */
  readonly told?: boolean;
}

export class Cluster {
  readonly handlerErrors: unknown[] = [];
  readonly #nodes = new Map<NodeId, WebSocketTransport>();
  readonly #wires = new Map<string, Wire>();
  readonly #options: Partial<WebSocketTransportOptions>;
  readonly #told: boolean;

  constructor({ told = false, ...options }: ClusterOptions = {}) {
    this.#options = options;
    this.#told = told;
  }

  /** Starts a node that dials those that joined before, or is dialled by them. */
  async join(id: NodeId): Promise<WebSocketTransport> {
    return this.#told ? this.#joinUnknowing(id) : this.#joinKnowing(id);
  }

  async #joinUnknowing(id: NodeId): Promise<WebSocketTransport> {
    const node = await this.#open(id, {});
    for (const other of this.#nodes.values()) {
      if (other === node) continue;
      const wire = await Wire.open(node.port!);
      this.#wires.set(wireName(id, other.self), wire);
      other.setPeer(id, wire.url);
    }
    return node;
  }

  async #joinKnowing(id: NodeId): Promise<WebSocketTransport> {
    const peers: Record<NodeId, string> = {};
    for (const other of this.#nodes.values()) {
      const wire = await Wire.open(other.port!);
      this.#wires.set(wireName(id, other.self), wire);
      peers[other.self] = wire.url;
    }
    return this.#open(id, peers);
  }

  async #open(id: NodeId, peers: Record<NodeId, string>): Promise<WebSocketTransport> {
    const onHandlerError = (error: unknown): void => void this.handlerErrors.push(error);
    const node = await open(id, { peers, onHandlerError, ...this.#options });
    this.#nodes.set(id, node);
    return node;
  }

  addressOf(from: NodeId, to: NodeId): string | undefined {
    return this.#nodes.get(from)?.status().links[to]?.url;
  }

  wire(a: NodeId, b: NodeId): Wire {
    return this.#wires.get(wireName(a, b))!;
  }

  settle(): Promise<void> {
    return settle();
  }

  cut(a: NodeId, b: NodeId): void {
    this.wire(a, b).cut();
  }

  heal(a: NodeId, b: NodeId): void {
    this.wire(a, b).heal();
  }

  async close(): Promise<void> {
    for (const node of this.#nodes.values()) await node.close();
    for (const wire of this.#wires.values()) await wire.close();
  }
}

function wireName(a: NodeId, b: NodeId): string {
  return a < b ? `${a} ${b}` : `${b} ${a}`;
}

/** An address that refuses connections. No server that asks for port 0 can be given its port. */
export async function closedAddress(): Promise<string> {
  const [port] = await reservePorts(1);
  return `ws://127.0.0.1:${port}`;
}
