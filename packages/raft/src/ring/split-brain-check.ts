/**
 * Detects a second ring of the same name on one transport.
 *
 * Founders with empty directories form a ring without asking any other node. So if all founders have
 * been retired or lost, and then return, they form a new ring beside the one that is still running.
 * The two Raft groups need not exchange any message, and each would own every key.
 *
 * Each node therefore tells its peers which ring it has confirmed. Of two rings, the one with the
 * shorter history must stop. Between connected nodes that takes less than the second for which a cache
 * or a limiter waits before it acts as an owner. Rings that cannot reach each other are not detected.
 *
 * Cost: `ANNOUNCEMENTS` small messages per connection.
 */

import type { Channel, NodeId, Transport } from '@ds/transport';
import { auxiliary } from '@ds/transport/internal';

export interface RingIdentity {
  /** The random id of the Raft group. */
  readonly group: number;
  readonly epoch: number;
  readonly nodeCount: number;
}

export interface SplitBrainCheckOptions {
  readonly transport: Transport;
  readonly channel: string;
  /** Returns `undefined` unless the ring is confirmed, since one without a majority is no rival. */
  readonly identify: () => RingIdentity | undefined;
  /** Called if `peer` belongs to a ring that takes precedence over this node's. */
  readonly onOutranked: (peer: NodeId) => void;
}

/** More than one, because a message may be lost. */
const ANNOUNCEMENTS = 3;

export class SplitBrainCheck {
  readonly #options: SplitBrainCheckOptions;
  readonly #channel: Channel<RingIdentity>;
  readonly #sentCounts = new Map<NodeId, number>();
  readonly #stopListening: () => void;

  constructor(options: SplitBrainCheckOptions) {
    const { transport, channel } = options;
    this.#options = options;
    this.#channel = transport.channel(channel, auxiliary(decodeIdentity));
    this.#channel.onMessage((from, theirs) => this.#compare(from, theirs));
    this.#stopListening = transport.onPeer(({ peer }) => void this.#sentCounts.delete(peer));
  }

  /** Whether this check or its transport is closed. */
  get isClosed(): boolean {
    return this.#channel.isClosed();
  }

  /** Call it periodically. */
  announce(): void {
    const own = this.#options.identify();
    if (own === undefined || this.#channel.isClosed()) return;
    for (const peer of this.#options.transport.peers()) {
      const count = this.#sentCounts.get(peer) ?? 0;
      if (count < ANNOUNCEMENTS && this.#channel.send(peer, own) === 'queued') {
        this.#sentCounts.set(peer, count + 1);
      }
    }
  }

  close(): void {
    this.#stopListening();
    this.#channel.close();
  }

  #compare(from: NodeId, theirs: RingIdentity): void {
    const own = this.#options.identify();
    if (own?.group === theirs.group) return;
    // The sender may have missed this node's announcements, so they start again.
    this.#sentCounts.delete(from);
    if (own === undefined) return;
    if (outranks(theirs, own)) this.#options.onOutranked(from);
    else this.#channel.send(from, own);
  }
}

/** A total order, so that exactly one of two rings stops. */
function outranks(one: RingIdentity, other: RingIdentity): boolean {
  const order =
    one.epoch - other.epoch || one.nodeCount - other.nodeCount || one.group - other.group;
  return order > 0;
}

function decodeIdentity(plain: unknown): RingIdentity {
  const { group, epoch, nodeCount } = plain as RingIdentity;
  if (![group, epoch, nodeCount].every(Number.isSafeInteger)) {
    throw new TypeError('malformed identity of a ring');
  }
  return { group, epoch, nodeCount };
}
