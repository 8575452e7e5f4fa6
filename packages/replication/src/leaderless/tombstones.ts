/**
 * Tombstone collection, which relies on no clock and needs every node of a settled view.
 *
 * 1. Every home replica stores the tombstone, so none will emit the deleted value again.
 * 2. Every node passes a barrier: its earlier operations have ended, it has no hints and no keys of
 *    other replicas, and all peers reject its earlier messages.
 * 3. Every node learns the round's number. A disk that missed the barrier is cleared on its return.
 * 4. The home replicas drop the tombstone, unless the key has changed.
 */
import { compareBytes } from '@ds/storage';
import { decodeState, isTombstone } from '../conflicts/key-state.ts';
import { publish } from '../diagnostics.ts';
import type { HintedHandoff } from './hinted-handoff.ts';
import { APPLIED, type Argument, type Pair } from './messages.ts';
import type { LocalNode } from './node.ts';
import type { Peers } from './peers.ts';
import { DATA, SCAN_ENTRIES, successor, TOMBSTONE } from './replica.ts';

export class TombstoneCollector {
  collected = 0;
  readonly #node: LocalNode;
  readonly #peers: Peers;
  readonly #hints: HintedHandoff;

  constructor(node: LocalNode, peers: Peers, hints: HintedHandoff) {
    this.#node = node;
    this.#peers = peers;
    this.#hints = hints;
  }

  /** Collects the local tombstones, if every node is ready. */
  async collect(): Promise<void> {
    const node = this.#node;
    const { placement } = node;
    await node.replica.flushed();
    for (let gte: Uint8Array = new Uint8Array(0); node.replica.metadata.tombstones > 0; ) {
      if (node.membership.views.length > 1 || placement !== node.placement) return;
      if (!node.ready || !placement.nodes.every((id) => this.#peers.isReady(id))) return;
      const page = { gte, lt: undefined, limit: SCAN_ENTRIES, reverse: false };
      const tombstones: Pair[] = [];
      let bytes = 0;
      const [keys] = node.replica.scan(TOMBSTONE, page);
      if (keys.length === 0) return;
      for (const [key] of keys) {
        if (bytes > node.settings.maxStateBytes) break;
        gte = successor(key);
        const state = node.replica.get(DATA, key);
        if (state === undefined || !node.isHome(key) || !isTombstone(decodeState(state))) continue;
        tombstones.push([key, state]);
        bytes += key.length + state.length + 12;
      }
      if (tombstones.length > 0 && !(await this.#round(tombstones))) return;
    }
  }

  /** Step 2, on each node. */
  async barrier([placement, round]: Argument<'barrier'>): Promise<boolean> {
    const node = this.#node;
    const { metadata } = node.replica;
    const { life } = node;
    await node.drain();
    await this.#hints.deliver();
    const { hints } = metadata;
    // A delivery in the background may still hold a hint that was just removed.
    await node.drain();
    const strayKeys = metadata.cleaned !== placement || node.placement.id !== placement;
    if (!node.safety.mayPassBarrier({ ready: node.ready, hints, strayKeys })) return false;
    await Promise.all(this.#peers.others().map((id) => this.#peers.call(id, 'seal', null)));
    if (life !== node.life) return false;
    metadata.fenced = Math.max(metadata.fenced, round);
    await node.replica.save();
    return true;
  }

  /** Step 4, on each home replica. */
  async drop([placement, tombstones]: Argument<'drop'>): Promise<null> {
    const { replica } = this.#node;
    if (placement !== this.#node.placement.id) return null;
    for (const [key, state] of tombstones) {
      const current = replica.get(DATA, key);
      if (current === undefined || compareBytes(current, state) !== 0) continue;
      if (!isTombstone(decodeState(current))) continue;
      void replica.set(DATA, key, current, undefined);
      this.collected += 1;
    }
    await replica.flushed();
    return null;
  }

  async #round(tombstones: Pair[]): Promise<boolean> {
    const node = this.#node;
    const peers = this.#peers;
    const { placement, life } = node;
    const others = peers.others();
    const heldBy = (id: string): Pair[] =>
      tombstones.filter(([key]) => node.homesOf(key).all.includes(id));
    const pingAll = () => Promise.all(others.map((id) => peers.call(id, 'ping', null)));

    const stored = await Promise.all(others.map((id) => peers.call(id, 'apply', heldBy(id))));
    await node.replica.flushed();
    if (!stored.every(({ ready, result }) => ready && result.every((r) => r >= APPLIED)))
      return false;

    // The number is new to every node, so no copy of a disk from before step 1 has it.
    const fenced = (await pingAll()).map(({ result }) => result[1]);
    const round = Math.max(node.replica.metadata.fenced, ...fenced) + 1;
    const barrier: Argument<'barrier'> = [placement.id, round];
    const timeoutMs = node.settings.timeoutMs * 2;
    const passed = await Promise.all([
      this.barrier(barrier),
      ...others.map(async (id) => (await peers.call(id, 'barrier', barrier, timeoutMs)).result),
    ]);
    if (passed.includes(false) || placement !== node.placement || life !== node.life) return false;

    node.adopt({ ...node.membership, collected: Math.max(node.membership.collected, round) });
    await Promise.all([pingAll(), node.replica.flushed()]);

    await Promise.all([
      this.drop([placement.id, tombstones]),
      ...others.map((id) => peers.call(id, 'drop', [placement.id, heldBy(id)])),
    ]);
    publish('collect', { node: node.settings.self, tombstones: tombstones.length });
    return true;
  }
}
