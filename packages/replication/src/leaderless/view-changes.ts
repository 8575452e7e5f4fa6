/**
 * Changes the view (the list of nodes), and rebuilds a replica that lost data. Both copy data the
 * same way.
 *
 * 1. Propose. The new view becomes active beside the old ones, and calls need a quorum in each.
 * 2. Copy. The nodes of the new view copy their partitions from enough replicas of the older views.
 *    The request tells such a source of the change, so every write that it acknowledges afterwards
 *    also reaches the new view.
 * 3. Prepare. Once every node that gains a partition has its data, the view is marked as prepared
 *    on a majority of each partition's older replicas. This is the commit point.
 * 4. Settle. If none of those replicas knew of a later view, the older views are retired.
 *
 * A later view therefore either finds the mark on one of its sources, and copies from the prepared
 * view too, or it prevents step 4. It never needs the nodes of a view that was not prepared. That
 * is why a change can be cancelled by proposing the settled nodes again.
 *
 * Invariant: every acknowledged write is on a write quorum of the settled view or of a prepared
 * one. If its replicas lost their data together, the node that notices it reports `'lost-writes'`.
 */
import { eitherSignal, orAborted } from '@ds/internal';
import { KvError } from '@ds/kv';
import type { AntiEntropy } from './anti-entropy.ts';
import { Call } from './call.ts';
import {
  type ClusterView,
  compareViews,
  type Homes,
  type PreferenceList as List,
} from './membership.ts';
import type { LocalNode } from './node.ts';
import { checkCapacity } from './options.ts';
import type { Peers } from './peers.ts';

/** Options of {@link Leaderless.setView}. */
export interface SetViewOptions {
  /** Ends the wait, not the change. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Gives up the data of the unreachable nodes that `view` leaves out, if the change cannot
   * complete without them. Writes that only they hold are lost. It may be passed for a change that
   * is already pending.
   *
   * @default false
   */
  readonly acceptDataLoss?: boolean | undefined;
}

export class ViewChanges {
  readonly #node: LocalNode;
  readonly #peers: Peers;
  readonly #antiEntropy: AntiEntropy;

  constructor(node: LocalNode, peers: Peers, antiEntropy: AntiEntropy) {
    this.#node = node;
    this.#peers = peers;
    this.#antiEntropy = antiEntropy;
  }

  /** Step 1. Resolves when the view, or a later one that does not undo it, has settled. */
  async set(view: ClusterView, { signal, acceptDataLoss }: SetViewOptions): Promise<void> {
    const node = this.#node;
    await this.#untilJoined(signal);
    if (this.#needsCheck(view)) await this.#checkNodes(view, signal);
    // A node counts as lost only after an attempt to reach it.
    if (acceptDataLoss) await this.#pingAll(this.#peers.others());
    const { views } = node.membership;
    const newest = views.at(-1)!;
    if (view.epoch <= newest.epoch && views.every((each) => compareViews(each, view) !== 0)) {
      throw new RangeError(`a new view needs an epoch above ${newest.epoch}, got ${view.epoch}`);
    }
    node.propose(view);
    if (acceptDataLoss) {
      const isLost = (id: string): boolean =>
        !view.nodes.includes(id) && !this.#peers.isReachable(id);
      const lost = this.#peers.others().filter(isLost);
      node.amend({ abandoned: lost.map((id) => [view.epoch, id]) });
    }
    const call = new Call(node, this.#peers, signal, Number.POSITIVE_INFINITY);
    await call.until(() => compareViews(node.membership.views[0]!, view) >= 0);
    const settled = node.membership.views[0]!;
    // Best effort: heartbeats inform the nodes that this does not reach.
    await this.#pingAll(this.#peers.others().filter((id) => this.#peers.isReachable(id)));
    if (hasSamePlacement(settled, views[0]!) && !hasSamePlacement(settled, view)) {
      throw new KvError(
        'KV_REJECTED',
        `the change to epoch ${view.epoch} was cancelled by epoch ${settled.epoch}; ` +
          `keep [${settled.nodes}] running, and use a higher epoch to try again`,
      );
    }
  }

  /** Whether the view that the node was opened with has yet to be proposed. */
  get isInitialDue(): boolean {
    return this.#node.usable && this.#needsCheck(this.#node.settings.view);
  }

  async proposeInitial(): Promise<void> {
    const { view } = this.#node.settings;
    await this.#checkNodes(view);
    if (this.isInitialDue) this.#node.propose(view);
  }

  /** Returns to the nodes of the settled view, under the next epoch. */
  async cancel(signal: AbortSignal | undefined): Promise<ClusterView> {
    await this.#untilJoined(signal);
    // This node may not have heard of the change yet.
    await this.#pingAll(this.#peers.others().filter((id) => this.#peers.isReachable(id)));
    const { views } = this.#node.membership;
    const [settled, newest] = [views[0]!, views.at(-1)!];
    const isUndone = hasSamePlacement(settled, newest);
    const view = {
      ...settled,
      epoch: newest.epoch + (isUndone ? 0 : 1),
      nodes: [...settled.nodes],
    };
    await this.set({ ...view, nodes: settled.nodes }, { signal });
    return view;
  }

  /** Whether the operator has given up the data of `id`. */
  isAbandoned(id: string): boolean {
    const { abandoned, views } = this.#node.membership;
    return abandoned.some(([, node]) => node === id) && !views.at(-1)!.nodes.includes(id);
  }

  /** Takes the steps of a rebuild or a view change that are due on this node. */
  async advance(): Promise<void> {
    const node = this.#node;
    const { views } = node.membership;
    const receives = views.length > 1 && views.at(-1)!.nodes.includes(node.settings.self);
    if (node.replica.metadata.rebuilding || (receives && node.built !== node.placement.id)) {
      await this.#copy();
    }
    if (node.membership.views.length > 1) await this.#settle();
  }

  #needsCheck({ epoch, replicas }: ClusterView): boolean {
    const { views } = this.#node.membership;
    return replicas !== undefined && epoch > views.at(-1)!.epoch;
  }

  /**
   * Checks that the reachable nodes support a view that sets `replicas`, before it is proposed.
   *
   * @throws {KvError} `KV_REJECTED` if a node that answers does not support the view
   */
  async #checkNodes(view: ClusterView, signal?: AbortSignal): Promise<void> {
    const { membership, closing } = this.#node;
    const settled = membership.views[0]!;
    // A cancellation must always be possible.
    if (hasSamePlacement(settled, view)) return;
    const ask = async (id: string): Promise<void> => {
      const capacity = await this.#capacityOf(id);
      if (capacity !== undefined && view.nodes.includes(id)) checkCapacity(view, id, capacity);
    };
    const nodes = new Set([...settled.nodes, ...view.nodes]);
    await orAborted(Promise.all([...nodes].map(ask)), eitherSignal(signal, closing.signal));
    closing.signal.throwIfAborted();
  }

  /** Undefined if the node did not answer, which is recorded as the peer's problem. */
  async #capacityOf(id: string): Promise<number | undefined> {
    const { self, maxViewReplicas } = this.#node.settings;
    if (id === self) return maxViewReplicas;
    try {
      return (await this.#peers.call(id, 'capacity', null)).result;
    } catch {
      return undefined;
    }
  }

  /** Step 2. Records that this node has its data, if the sources suffice. */
  async #copy(): Promise<void> {
    const node = this.#node;
    const { placement, incarnation, safety, ready } = node;
    const { metadata } = node.replica;
    const { self } = node.settings;
    const { exchanges } = await this.#antiEntropy.exchangeWithAll();
    if (placement !== node.placement || incarnation !== node.incarnation || !node.usable) return;
    const copied = (id: string): boolean => id === self || exchanges.get(id)?.pulled === true;
    const copiedReady = (id: string): boolean =>
      id === self ? ready || metadata.rebuilding : copied(id) && exchanges.get(id)!.ready;
    // If too few sources are ready, the copy may still end once every replica has been copied from
    // or given up by the operator, because no better data exists.
    const isExhausted = (list: List): boolean =>
      list.every((id) => copied(id) || this.isAbandoned(id));
    const doubtful = new Set<string>();
    const doubt = (list: List): void => {
      for (const id of list)
        if (id === self ? metadata.lostData : !copiedReady(id)) doubtful.add(id);
    };

    for (const homes of placement.partitions()) {
      const [sources, target] = [this.#sources(homes), homes.lists.at(-1)!];
      for (const list of metadata.rebuilding ? [...sources, target] : []) {
        if (!list.includes(self) || safety.isRebuilt(list, self, copiedReady)) continue;
        if (!isExhausted(list)) return;
        if (metadata.lostData) doubt(list);
      }
      for (const list of target.includes(self) ? sources : []) {
        if (safety.isTransferred(list, copiedReady)) continue;
        if (!isExhausted(list) || !list.some((id) => this.isAbandoned(id))) return;
        doubt(list);
      }
    }
    if (doubtful.size > 0) {
      metadata.loss =
        `[${[...doubtful].sort()}] lost data at the same time, so acknowledged writes and deletes ` +
        'that no other replica had received may be missing';
    }
    node.built = placement.id;
    metadata.rebuilding = false;
    metadata.lostData = false;
    await node.replica.save();
    node.changed();
  }

  /** Steps 3 and 4, which any node may take. */
  async #settle(): Promise<void> {
    const node = this.#node;
    const { placement } = node;
    const target = node.membership.views.at(-1)!;
    const receivers = this.#receivers();
    if (!receivers.every((id) => this.#peers.isReachable(id))) return;
    const builtOn = async (id: string): Promise<string> =>
      id === node.settings.self ? node.built : (await this.#peers.call(id, 'ping', null)).result[0];
    const built = await Promise.all(receivers.map(builtOn));
    if (placement !== node.placement || built.some((id) => id !== placement.id)) return;

    node.amend({ prepared: [target.epoch] });
    const synced = await this.#syncMembership();
    if (placement !== node.placement) return;
    const isPrepared = (list: List): boolean =>
      node.safety.isMajority(list, (id) => synced.has(id)) ||
      list.every((id) => synced.has(id) || this.isAbandoned(id));
    if (!placement.partitions().every((homes) => this.#sources(homes).every(isPrepared))) return;
    // The replies may have revealed another prepared view, which adds receivers.
    if (this.#receivers().every((id) => receivers.includes(id))) node.amend({ views: [target] });
  }

  /** Returns the nodes that have stored this node's membership. Their replies carry their own. */
  async #syncMembership(): Promise<Set<string>> {
    const node = this.#node;
    const peers = this.#peers;
    const synced = new Set<string>();
    const sync = async (id: string): Promise<void> => {
      if (id === node.settings.self) await node.replica.save();
      else await peers.call(id, 'sync', null);
      synced.add(id);
    };
    // A failure matters only if the majority is missed, and the next heartbeat tries again.
    await Promise.allSettled(node.placement.nodes.filter((id) => peers.isReachable(id)).map(sync));
    return synced;
  }

  /**
   * The nodes that must copy data before the new view can settle. Normally those are only the nodes
   * that gain a partition: each replaces one that loses it, so every write keeps its quorum. If the
   * new view tolerates fewer replicas that lack a write, all its replicas must copy.
   */
  #receivers(): string[] {
    const { safety } = this.#node;
    const gaining = (homes: Homes): string[] => {
      const [sources, target] = [this.#sources(homes), homes.lists.at(-1)!];
      if (!sources.every((list) => safety.keepsQuorum(list, target))) return [...target];
      return target.filter((id) => sources.some((list) => !list.includes(id)));
    };
    return [...new Set(this.#node.placement.partitions().flatMap(gaining))];
  }

  #sources(homes: Homes): List[] {
    const { safety, membership } = this.#node;
    return safety.sources(homes, membership);
  }

  #untilJoined(signal: AbortSignal | undefined): Promise<void> {
    const node = this.#node;
    const call = new Call(node, this.#peers, signal, node.settings.timeoutMs);
    return call.until(() => node.membership.origin !== '' && node.replica.metadata.joining === '');
  }

  /** A failure is recorded as the peer's problem. */
  async #pingAll(ids: readonly string[]): Promise<void> {
    await Promise.allSettled(ids.map((id) => this.#peers.call(id, 'ping', null)));
  }
}

function hasSamePlacement(a: ClusterView, b: ClusterView): boolean {
  if (a.replicas !== b.replicas) return false;
  return a.nodes.length === b.nodes.length && a.nodes.every((id) => b.nodes.includes(id));
}
