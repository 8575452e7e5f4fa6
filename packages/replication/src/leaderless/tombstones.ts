/**
 * Drops tombstones, and the obsolete entries of bloated version vectors, in numbered rounds. A
 * round relies on no clock, but needs every node, and no view change may be pending.
 *
 * 1. Every replica of the key stores the tombstone, so none will send the deleted value again.
 * 2. Every node passes a "barrier", which proves that it cannot bring the value back either: its
 *    earlier operations have ended, it has no hints and no keys of other replicas, and all peers
 *    reject its earlier messages. It stores the round's number, and then sends the other replicas
 *    every key that they lack.
 * 3. Every node learns that the round is complete. If a disk from before the barrier is restored
 *    later, its lower number gives it away, and it is checked (set-aside.ts).
 * 4. The key's replicas drop the tombstone, unless the key has changed, or drop the vector entries.
 *
 * Invariants: a write is forgotten only when no replica, hint or message can bring its value back.
 * A replica that has learned of a round holds, or has overwritten, every write on any copy of a
 * disk from before that round's barrier.
 */
import { successor } from '@ds/internal';
import { compareBytes } from '@ds/storage/internal';
import { decodeState, encodeState, isTombstone, latestStamp } from '../conflicts/key-state.ts';
import { publish } from '../diagnostics.ts';
import type { AntiEntropy } from './anti-entropy.ts';
import type { HintedHandoff } from './hinted-handoff.ts';
import { APPLIED, type Argument, type Pair } from './messages.ts';
import type { LocalNode } from './node.ts';
import type { Peers } from './peers.ts';
import { COLLECTABLE, DATA, SCAN_ENTRIES } from './replica.ts';
import { compact } from './version-vectors.ts';

export class TombstoneCollector {
  collected = 0;
  readonly #node: LocalNode;
  readonly #peers: Peers;
  readonly #hints: HintedHandoff;
  readonly #antiEntropy: AntiEntropy;

  constructor(node: LocalNode, peers: Peers, hints: HintedHandoff, antiEntropy: AntiEntropy) {
    this.#node = node;
    this.#peers = peers;
    this.#hints = hints;
    this.#antiEntropy = antiEntropy;
  }

  /** Collects the local tombstones and bloated vectors, if every node is ready. */
  async collect(): Promise<void> {
    const node = this.#node;
    const { placement } = node;
    await node.replica.flushed();
    for (let gte: Uint8Array = new Uint8Array(0); ;) {
      if (node.membership.views.length > 1 || placement !== node.placement) return;
      if (!node.ready || !placement.nodes.every((id) => this.#peers.isReady(id))) return;
      const page = { gte, lt: undefined, limit: SCAN_ENTRIES, reverse: false };
      const tombstones: Pair[] = [];
      let bytes = 0;
      const [keys] = node.replica.scan(COLLECTABLE, page);
      if (keys.length === 0) return;
      for (const [key] of keys) {
        if (bytes > node.settings.maxStateBytes) break;
        gte = successor(key);
        const state = node.replica.get(DATA, key);
        if (state === undefined || !node.isHome(key) || !this.#isPast(state)) continue;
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
    const { incarnation } = node;
    await node.drain();
    await this.#hints.deliver();
    const { hints } = metadata;
    // A delivery in the background may still hold a hint that was just removed.
    await node.drain();
    const strayKeys = metadata.cleaned !== placement || node.placement.id !== placement;
    if (!node.safety.mayPassBarrier({ ready: node.ready, hints, strayKeys })) return false;
    await Promise.all(this.#peers.others().map((id) => this.#peers.call(id, 'seal', null)));
    if (incarnation !== node.incarnation) return false;
    metadata.fenced = Math.max(metadata.fenced, round);
    await node.replica.save();
    const exchanges = await Promise.all(
      this.#peers.others().map((id) => this.#antiEntropy.exchange(id)),
    );
    return incarnation === node.incarnation && exchanges.every(({ pushed }) => pushed);
  }

  /** Step 4, on each home replica. */
  async drop([placement, tombstones]: Argument<'drop'>): Promise<null> {
    const node = this.#node;
    if (placement !== node.placement.id) return null;
    for (const [key, stable] of tombstones) {
      const current = node.replica.get(DATA, key);
      if (current === undefined || !this.#isPast(stable)) continue;
      const state = decodeState(current);
      if (!isTombstone(state)) {
        const after = encodeState(compact(state, decodeState(stable)));
        const shrinks = after.length < current.length && node.replica.hasRoomFor(current, after);
        if (shrinks) void node.store(key, current, after);
      } else if (compareBytes(current, stable) === 0) {
        void node.store(key, current, undefined);
        this.collected += 1;
      }
    }
    await node.replica.flushed();
    return null;
  }

  /**
   * Whether this node's next timestamp will be higher than all timestamps in `state`. If not, the
   * state must be kept. A new write of the key would otherwise get a lower timestamp, and lose
   * against the tombstone on a replica that has not dropped it yet.
   */
  #isPast(state: Uint8Array): boolean {
    return this.#node.time.observe(latestStamp(decodeState(state)));
  }

  async #round(tombstones: Pair[]): Promise<boolean> {
    const node = this.#node;
    const peers = this.#peers;
    const { placement, incarnation } = node;
    const others = peers.others();
    const heldBy = (id: string): Pair[] =>
      tombstones.filter(([key]) => node.homesOf(key).all.includes(id));
    const pingAll = () => Promise.all(others.map((id) => peers.call(id, 'ping', null)));

    const stored = await Promise.all(others.map((id) => peers.call(id, 'apply', heldBy(id))));
    await node.replica.flushed();
    if (!stored.every(({ ready, result }) => ready && result.every((r) => r >= APPLIED)))
      return false;

    // Choose a round number above any that a node has stored, so that a copy of a disk from before
    // this round is recognized by its lower number.
    const fenced = (await pingAll()).map(({ result }) => result[1]);
    // The number is also above the timestamps of the tombstones. A restored disk then knows that
    // its writes with later timestamps cannot have been deleted by them.
    const stamps = tombstones.map(([, state]) => latestStamp(decodeState(state)));
    const now = node.time.issue(0);
    const round = Math.max(node.replica.metadata.fenced, ...fenced, ...stamps, now) + 1;
    const barrier: Argument<'barrier'> = [placement.id, round];
    const timeoutMs = node.settings.timeoutMs * 2;
    const passed = await Promise.all([
      this.barrier(barrier),
      ...others.map(async (id) => (await peers.call(id, 'barrier', barrier, timeoutMs)).result),
    ]);
    if (passed.includes(false) || placement !== node.placement || incarnation !== node.incarnation)
      return false;

    node.amend({ collected: round });
    await Promise.all([pingAll(), node.replica.flushed()]);

    await Promise.all([
      this.drop([placement.id, tombstones]),
      ...others.map((id) => peers.call(id, 'drop', [placement.id, heldBy(id)])),
    ]);
    publish('collect', { node: node.settings.self, tombstones: tombstones.length });
    return true;
  }
}
