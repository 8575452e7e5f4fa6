/**
 * A transport wrapper that can partition its node, for the demo's "Cut off" button.
 *
 * While isolated, all messages are dropped, peers are reported down and sends are unreachable. The
 * underlying connections stay open, so rejoining is immediate. It passes the transport conformance
 * suite.
 *
 * Invariant: each `up` event has a greater incarnation than the last, hence the separate counter.
 */
import type { RaftTransport } from '@ds/raft';
import type { Channel, NodeId, PeerEvent, TransportStatus, Unsubscribe } from '@ds/transport';
import { Listeners } from '@ds/transport/internal';

export class IsolatingTransport implements RaftTransport, AsyncDisposable {
  readonly #inner: RaftTransport;
  readonly #listeners = new Listeners<[event: PeerEvent]>();
  readonly #incarnations = new Map<NodeId, number>();
  readonly #unsubscribe: Unsubscribe;
  #incarnation = 0;
  #isolated = false;

  constructor(inner: RaftTransport) {
    this.#inner = inner;
    for (const peer of inner.peers()) this.#incarnations.set(peer, ++this.#incarnation);
    this.#unsubscribe = inner.onPeer(({ kind, peer }) => {
      if (!this.#isolated) this.#emit(kind, peer);
    });
  }

  get self(): NodeId {
    return this.#inner.self;
  }

  get maxMessageBytes(): number {
    return this.#inner.maxMessageBytes;
  }

  get isolated(): boolean {
    return this.#isolated;
  }

  /** Starts dropping messages in both directions. Idempotent. */
  isolate(): void {
    if (this.#isolated) return;
    this.#isolated = true;
    for (const peer of [...this.#incarnations.keys()]) this.#emit('down', peer);
  }

  /** Undoes {@link isolate}. */
  rejoin(): void {
    if (!this.#isolated) return;
    this.#isolated = false;
    for (const peer of this.#inner.peers()) this.#emit('up', peer);
  }

  channel<M>(name: string, decode: (plain: unknown) => M): Channel<M> {
    const channel = this.#inner.channel(name, decode);
    const passes = (peer: NodeId): boolean => !this.#isolated || peer === this.self;
    return {
      name,
      send: (to, message) => {
        if (passes(to)) return channel.send(to, message);
        // Send to a nonexistent peer, so that the message is still validated.
        return channel.send(UNKNOWN_PEER, message);
      },
      onMessage: (handle) => channel.onMessage(only(passes, handle)),
      onDrain: (listener) => channel.onDrain(only(passes, listener)),
      close: () => channel.close(),
      isClosed: () => channel.isClosed(),
    };
  }

  peers(): Iterable<NodeId> {
    return this.#isolated ? [] : this.#inner.peers();
  }

  onPeer(listener: (event: PeerEvent) => void): Unsubscribe {
    return this.#listeners.add(listener);
  }

  /** Forwarded even while isolated, because the underlying connections stay open. */
  setPeer(id: NodeId, address: string): void {
    this.#inner.setPeer?.(id, address);
  }

  problemWith(peer: NodeId): Error | undefined {
    return this.#inner.problemWith?.(peer);
  }

  flush(): void {
    this.#inner.flush?.();
  }

  status(): TransportStatus {
    return { ...this.#inner.status(), peers: [...this.peers()] };
  }

  async close(): Promise<void> {
    this.#unsubscribe();
    this.#listeners.clear();
    await this.#inner.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #emit(kind: 'up' | 'down', peer: NodeId): void {
    const known = this.#incarnations.get(peer);
    if (kind === 'down' && known === undefined) return;
    const incarnation = known ?? ++this.#incarnation;
    if (kind === 'down') this.#incarnations.delete(peer);
    else this.#incarnations.set(peer, incarnation);
    this.#listeners.emit({ kind, peer, incarnation });
  }
}

/** Cannot collide with a real node: an id has at most 128 bytes. */
const UNKNOWN_PEER: NodeId = '?'.repeat(129);

/** Filters `listener` by peer. A non-function is passed through for the transport to reject. */
function only<A extends unknown[]>(
  passes: (peer: NodeId) => boolean,
  listener: (peer: NodeId, ...rest: A) => void,
): (peer: NodeId, ...rest: A) => void {
  if (typeof listener !== 'function') return listener;
  return (peer, ...rest) => {
    if (passes(peer)) listener(peer, ...rest);
  };
}
