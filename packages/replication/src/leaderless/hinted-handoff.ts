/**
 * Hinted handoff: if a replica misses a write, the coordinating node durably keeps the key's state
 * as a "hint", and delivers it when the replica is back. There is at most one hint per replica and
 * key, and all hints together are limited to `maxHintBytes`.
 *
 * Invariant: a hint is removed only after its replica has synced the state or, if the key has moved
 * away from that replica, after all the key's current replicas have.
 */
import { successor } from '@ds/internal';
import { compareBytes } from '@ds/storage/internal';
import { decodeState, EMPTY, encodeState, type KeyState } from '../conflicts/key-state.ts';
import { publish } from '../diagnostics.ts';
import { APPLIED, type Pair, REFUSED } from './messages.ts';
import type { LocalNode } from './node.ts';
import type { Peers } from './peers.ts';
import { HINT, hintBytes } from './replica.ts';

const encoder = /* @__PURE__ */ new TextEncoder();
const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true });

export class HintedHandoff {
  delivered = 0;
  dropped = 0;
  readonly #node: LocalNode;
  readonly #peers: Peers;

  constructor(node: LocalNode, peers: Peers) {
    this.#node = node;
    this.#peers = peers;
  }

  get(target: string, key: Uint8Array): KeyState {
    const stored = this.#node.replica.get(HINT, hintKey(target, key));
    return stored === undefined ? EMPTY : decodeState(stored);
  }

  /** Returns false if there is no room, which leaves the repair to anti-entropy. */
  add(target: string, key: Uint8Array, state: Uint8Array): boolean {
    const { replica, resolution, settings } = this.#node;
    const id = hintKey(target, key);
    const before = replica.get(HINT, id);
    const after = before
      ? encodeState(resolution.join(decodeState(before), decodeState(state)))
      : state;
    const total = replica.metadata.hintBytes + hintBytes(id, after) - hintBytes(id, before);
    const stored = total <= settings.maxHintBytes && replica.hasRoomFor(before, after);
    if (stored) void replica.set(HINT, id, before, after);
    else this.dropped += 1;
    publish('hint', { node: settings.self, target, key, stored });
    return stored;
  }

  /** Tries once to deliver every hint whose replica is reachable. */
  async deliver(): Promise<void> {
    const node = this.#node;
    await node.replica.flushed();
    let gte: Uint8Array = new Uint8Array(0);
    while (node.replica.metadata.hints > 0 && !node.closing.signal.aborted) {
      const scan = (limit: number): Pair[] =>
        node.replica.scan(HINT, { gte, lt: undefined, limit, reverse: false })[0];
      const [first] = scan(1);
      if (first === undefined) return;
      const target = targetOf(first[0]);
      if (node.placement.nodes.includes(target) && !this.#peers.isReachable(target)) {
        gte = afterHintsOf(target);
        continue;
      }
      const ids = scan(512).map(([id]) => id);
      gte = successor(ids.at(-1)!);
      const leave = node.enter();
      const results = await Promise.allSettled(ids.map((id) => this.#deliver(id)));
      leave();
      for (const result of results) if (result.status === 'rejected') node.report(result.reason);
      // A full replica would otherwise be sent all its hints at every heartbeat.
      const last = results.at(-1)!;
      if (last.status === 'fulfilled' && last.value === 'refused') {
        gte = afterHintsOf(targetOf(ids.at(-1)!));
      }
    }
  }

  async #deliver(id: Uint8Array): Promise<'refused' | undefined> {
    const node = this.#node;
    const state = node.replica.get(HINT, id);
    if (state === undefined || !node.usable) return;
    const key = hintedKey(id);
    const homes = node.homesOf(key).all;
    const targets = homes.includes(targetOf(id)) ? [targetOf(id)] : homes;
    if (!targets.every((target) => this.#peers.isReachable(target))) return;
    const results = await Promise.all(
      targets.map(async (target) => {
        if (target !== node.settings.self)
          return (await this.#peers.apply(target, [key, state])).result;
        const result = node.apply(key, state);
        await node.replica.flushed();
        return result;
      }),
    );
    const current = node.replica.get(HINT, id);
    if (results.includes(REFUSED)) return 'refused';
    if (results.some((result) => result < APPLIED)) return;
    if (current === undefined || compareBytes(current, state) !== 0) return;
    this.delivered += 1;
    await node.replica.set(HINT, id, current, undefined);
  }
}

function hintKey(target: string, key: Uint8Array): Uint8Array {
  const prefix = encoder.encode(target);
  const id = new Uint8Array(prefix.length + 1 + key.length);
  id.set(prefix);
  id.set(key, prefix.length + 1);
  return id;
}

function afterHintsOf(target: string): Uint8Array {
  return encoder.encode(`${target}\x01`);
}

/** The key that the hint stored under `id` is about. */
export function hintedKey(id: Uint8Array): Uint8Array {
  return id.slice(id.indexOf(0) + 1);
}

function targetOf(id: Uint8Array): string {
  return decoder.decode(id.subarray(0, id.indexOf(0)));
}
