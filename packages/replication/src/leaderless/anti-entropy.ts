/**
 * Anti-entropy: two replicas descend their Merkle trees, list the key digests of the differing
 * leaves, and exchange the differing keys. Rebuilds and view changes copy data the same way.
 *
 * Invariant: an exchange only joins states, so it never removes a write that is not superseded.
 * Cost: traffic proportional to the differences, and memory independent of the number of keys.
 */
import { byteString, successor } from '@ds/internal';
import { KvError } from '@ds/kv';
import { compareBytes } from '@ds/storage/internal';
import { measurePlain } from '@ds/transport/internal';
import { publish } from '../diagnostics.ts';
import { FAN_OUT, LEAF_LEVEL } from './merkle-tree.ts';
import { APPLIED, type Argument, type Method, type Result } from './messages.ts';
import type { LocalNode } from './node.ts';
import type { Peers } from './peers.ts';
import { DATA } from './replica.ts';

const NODES_PER_REQUEST = 128;
const KEYS_IN_FLIGHT = 256;

export interface Exchange {
  readonly peer: string;
  /** Whether the peer counted towards quorums throughout. */
  ready: boolean;
  /** Whether this replica stored all of the peer's states. A full disk prevents it. */
  pulled: boolean;
  /** Whether the peer stored all of this replica's states. */
  pushed: boolean;
  repaired: number;
}

export class AntiEntropy {
  readonly counts = { exchanges: 0, keysRepaired: 0, bytesSent: 0, bytesReceived: 0 };
  readonly #node: LocalNode;
  readonly #peers: Peers;

  constructor(node: LocalNode, peers: Peers) {
    this.#node = node;
    this.#peers = peers;
  }

  /** Reconciles the partitions shared with `peer`. The result is durable on both sides. */
  async exchange(peer: string): Promise<Exchange> {
    const { placement, settings, replica } = this.#node;
    const shared: number[] = [];
    for (const [partition, { all }] of placement.partitions().entries()) {
      if (all.includes(peer) && all.includes(settings.self)) shared.push(partition);
    }
    const exchange = { peer, ready: true, pulled: true, pushed: true, repaired: 0 };
    await this.#descend(exchange, 0, shared);
    await replica.flushed();
    this.counts.exchanges += 1;
    publish('anti-entropy', { node: settings.self, peer, keysRepaired: exchange.repaired });
    return exchange;
  }

  /** One exchange with each reachable peer. A failed one is reported, and listed in `errors`. */
  async exchangeWithAll(): Promise<{ exchanges: Map<string, Exchange>; errors: unknown[] }> {
    const exchanges = new Map<string, Exchange>();
    const errors: unknown[] = [];
    for (const id of this.#peers.others()) {
      if (!this.#peers.isReachable(id) || !this.#node.usable) continue;
      try {
        exchanges.set(id, await this.exchange(id));
      } catch (error) {
        if (error instanceof KvError && error.code === 'KV_CLOSED') throw error;
        errors.push(error);
        this.#node.report(error);
      }
    }
    return { exchanges, errors };
  }

  async #call<M extends Method>(
    exchange: Exchange,
    method: M,
    argument: Argument<M>,
  ): Promise<Result<M>> {
    const { result, ready } = await this.#peers.call(exchange.peer, method, argument);
    if (!this.#node.usable) throw new Error('the local replica turned out to be outdated');
    exchange.ready &&= ready;
    this.counts.bytesSent += measurePlain(argument);
    this.counts.bytesReceived += measurePlain(result);
    return result;
  }

  async #descend(exchange: Exchange, level: number, nodes: number[]): Promise<void> {
    const theirs = await this.#call(exchange, 'hashes', [level, nodes]);
    const tree = await this.#node.replica.tree(this.#node.closing.signal);
    const differing = tree.differing(level, nodes, theirs);
    while (differing.length > 0) {
      const some = differing.splice(0, NODES_PER_REQUEST);
      if (level === LEAF_LEVEL) await this.#compareLeaves(exchange, some);
      else await this.#descend(exchange, level + 1, some.flatMap(childrenOf));
    }
  }

  async #compareLeaves(exchange: Exchange, leaves: number[]): Promise<void> {
    for (let gte: Uint8Array = new Uint8Array(0); ;) {
      const theirs = await this.#call(exchange, 'digests', [leaves, gte]);
      const pages = [theirs, this.#node.replica.digests(leaves, gte)];
      const ends = pages.flatMap(([pairs, more]) => (more ? pairs.slice(-1) : []));
      const end = ends.map(([key]) => key).sort(compareBytes)[0];
      const differing = new Map<string, { key: Uint8Array; digest: Uint8Array }>();
      for (const [indexKey, digest] of pages.flatMap(([pairs]) => pairs)) {
        if (end !== undefined && compareBytes(indexKey, end) > 0) continue;
        const id = byteString(indexKey);
        const other = differing.get(id);
        if (other && compareBytes(other.digest, digest) === 0) differing.delete(id);
        else differing.set(id, { key: indexKey.slice(2), digest });
      }
      const keys = [...differing.values()].map(({ key }) => key);
      while (keys.length > 0) await this.#repair(exchange, keys);
      if (end === undefined) return;
      gte = successor(end);
    }
  }

  /** Reconciles and removes as many of the first `keys` as one message holds. */
  async #repair(exchange: Exchange, keys: Uint8Array[]): Promise<void> {
    const node = this.#node;
    const leave = node.enter();
    const pushes: Promise<unknown>[] = [];
    try {
      const states = await this.#call(exchange, 'read', keys.slice(0, KEYS_IN_FLIGHT));
      if (states.length === 0) throw new TypeError('an empty result of read');
      let bytes = 0;
      for (const theirs of states.slice(0, keys.length)) {
        if (bytes > node.settings.maxStateBytes) break;
        const key = keys.shift()!;
        if (theirs !== null && node.apply(key, theirs) < APPLIED) exchange.pulled = false;
        else {
          exchange.repaired += 1;
          this.counts.keysRepaired += 1;
        }
        const ours = node.replica.get(DATA, key);
        if (ours === undefined || (theirs !== null && compareBytes(ours, theirs) === 0)) continue;
        bytes += key.length + ours.length;
        if (!node.isMember) continue;
        pushes.push(
          this.#peers.apply(exchange.peer, [key, ours]).then(({ result }) => {
            exchange.pushed &&= result >= APPLIED;
          }),
        );
      }
      this.counts.bytesSent += bytes;
      await Promise.all([...pushes, node.replica.flushed()]);
    } finally {
      void Promise.allSettled(pushes).then(leave);
    }
  }
}

function childrenOf(parent: number): number[] {
  return Array.from({ length: FAN_OUT }, (_, child) => parent * FAN_OUT + child);
}
