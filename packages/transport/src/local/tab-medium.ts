/**
 * Tabs and workers of one origin. There is no relay, so any of them may close.
 *
 * Each node reads a `BroadcastChannel` of its own, its inbox, and holds two Web Locks, which the
 * browser releases when the tab or worker ends:
 *
 * 1. A lock on its id, so that no two live nodes share one.
 * 2. A lock on its address. Newcomers find their peers by listing these locks, and a peer notices
 *    the node's death by waiting for it. A node takes it before it lists the others, so of two that
 *    start concurrently, at least one finds the other.
 *
 * Two nodes are connected once each has greeted the other. A node greets only one address per id at
 * a time, so a reloaded tab is reported as down before it is reported as up again.
 */
import { checkOptions } from '@ds/internal';
import { TransportError } from '../errors.ts';
import type { NodeId, Transport } from '../transport.ts';
import { LOCAL_FIELDS, type LocalTransportOptions, openLocalTransport } from './local-transport.ts';
import { type Address, type Attachment, type Endpoint, idInUse, type Packet } from './medium.ts';

/**
 * Joins the tabs, frames and workers of this origin. Browsers throttle the timers of a hidden tab,
 * so run protocols with timeouts, such as Raft, in a worker.
 *
 * @throws {TransportError} `TRANSPORT_NODE_ID_IN_USE` if another tab keeps the id for
 *   `joinTimeoutMs`, or `TRANSPORT_UNAVAILABLE` outside a secure context
 * @example
 * ```ts
 * const transport = await openTabTransport({ self: crypto.randomUUID() });
 * ```
 */
export async function openTabTransport(
  options: LocalTransportOptions,
): Promise<Transport & AsyncDisposable> {
  checkOptions('openTabTransport', options, LOCAL_FIELDS);
  return openLocalTransport(options, tabMedium);
}

/** A letter without a packet is a greeting. */
interface Letter {
  readonly from: Address;
  readonly packet?: Packet;
}

interface Peer {
  readonly id: NodeId;
  readonly outbox: BroadcastChannel;
  isGreeted: boolean;
  hasGreeted: boolean;
  isUp: boolean;
}

type Release = () => Promise<void>;

export async function tabMedium(endpoint: Endpoint): Promise<Attachment> {
  if (globalThis.navigator?.locks === undefined) {
    throw new TransportError(
      'TRANSPORT_UNAVAILABLE',
      'this context has no Web Locks; serve the page over HTTPS or from localhost. In Node, use @ds/transport/threads',
    );
  }
  const { self, network, timeout } = endpoint;
  const releaseId = await hold(`@ds/transport id ${JSON.stringify([network, self])}`, {
    signal: timeout,
  }).catch((error: unknown) => {
    throw timeout.aborted ? idInUse(endpoint) : error;
  });
  const node = new TabNode(endpoint, releaseId);
  try {
    await node.announce();
  } catch (error) {
    await node.leave();
    throw error;
  }
  return node;
}

class TabNode implements Attachment {
  readonly #endpoint: Endpoint;
  /** An address is this prefix, a UUID and the node's id. It names the inbox and the lock. */
  readonly #prefix: string;
  readonly #address: Address;
  readonly #inbox: BroadcastChannel;
  readonly #peers = new Map<Address, Peer>();
  readonly #left = new AbortController();
  readonly #releaseId: Release;
  #releaseAddress: Release | undefined;

  constructor(endpoint: Endpoint, releaseId: Release) {
    this.#endpoint = endpoint;
    this.#releaseId = releaseId;
    this.#prefix = `@ds/transport node ${JSON.stringify(endpoint.network)} `;
    this.#address = `${this.#prefix}${crypto.randomUUID()} ${endpoint.self}`;
    this.#inbox = new BroadcastChannel(this.#address);
  }

  async announce(): Promise<void> {
    // A browser registers a channel asynchronously, and drops what is posted to it before that.
    const probe = new BroadcastChannel(this.#address);
    await new Promise((resolve) => {
      this.#inbox.onmessage = resolve;
      probe.postMessage(null);
    });
    probe.close();
    this.#inbox.onmessage = ({ data }) => this.#read(data as Letter);

    this.#releaseAddress = await hold(this.#address, {});
    const { held = [] } = await navigator.locks.query();
    for (const { name = '', mode } of held) {
      // A shared holder is a peer that has just noticed the death of that node.
      const isNode = mode === 'exclusive' && name.startsWith(this.#prefix);
      if (isNode && name !== this.#address) this.#peerAt(name);
    }
    this.#connectPeers();
  }

  post(to: Address, packet: Packet): void {
    this.#peers.get(to)?.outbox.postMessage({ from: this.#address, packet } satisfies Letter);
  }

  async leave(): Promise<void> {
    this.#left.abort();
    this.#inbox.close();
    for (const { outbox } of this.#peers.values()) outbox.close();
    this.#peers.clear();
    await this.#releaseAddress?.();
    await this.#releaseId();
  }

  #read({ from, packet }: Letter): void {
    if (packet !== undefined) {
      this.#endpoint.received(from, packet);
      return;
    }
    this.#peerAt(from).hasGreeted = true;
    this.#connectPeers();
  }

  /** Starts watching a peer if it is new. */
  #peerAt(address: Address): Peer {
    let peer = this.#peers.get(address);
    if (peer !== undefined) return peer;
    const id = address.slice(address.indexOf(' ', this.#prefix.length) + 1);
    const outbox = new BroadcastChannel(address);
    peer = { id, outbox, isGreeted: false, hasGreeted: false, isUp: false };
    this.#peers.set(address, peer);
    const { signal } = this.#left;
    navigator.locks
      .request(address, { mode: 'shared', signal }, () => this.#forget(address))
      .catch((error: unknown) => {
        if (!signal.aborted) throw error;
      });
    return peer;
  }

  #forget(address: Address): void {
    this.#peers.get(address)?.outbox.close();
    this.#peers.delete(address);
    this.#endpoint.left(address);
    this.#connectPeers();
  }

  #connectPeers(): void {
    const greetedIds = new Set<NodeId>([this.#endpoint.self]);
    for (const { id, isGreeted } of this.#peers.values()) if (isGreeted) greetedIds.add(id);
    for (const [address, peer] of this.#peers) {
      if (!greetedIds.has(peer.id)) {
        greetedIds.add(peer.id);
        peer.isGreeted = true;
        peer.outbox.postMessage({ from: this.#address } satisfies Letter);
      }
      if (peer.isGreeted && peer.hasGreeted && !peer.isUp) {
        peer.isUp = true;
        this.#endpoint.joined(address, peer.id);
      }
    }
  }
}

/** Acquires an exclusive Web Lock, and keeps it until the returned function is called. */
function hold(name: string, options: LockOptions): Promise<Release> {
  return new Promise((resolve, reject) => {
    const released: Promise<unknown> = navigator.locks.request(name, options, () => {
      return new Promise<void>((release) => {
        resolve(async () => {
          release();
          await released;
        });
      });
    });
    released.catch(reject);
  });
}
