import type { NodeId } from '@ds/transport';
import { isLive, type MemberRecord } from './member-record.ts';

/** The records of the other members, and the random selection of probe and gossip targets. */
export class MemberTable {
  readonly #random: () => number;
  readonly #records = new Map<NodeId, MemberRecord>();
  readonly #tombstones = new Map<NodeId, number>();
  /** The live members in probe order. Those before the cursor were probed in this pass. */
  readonly #live: NodeId[] = [];
  #cursor = 0;

  constructor(random: () => number) {
    this.#random = random;
  }

  get records(): ReadonlyMap<NodeId, MemberRecord> {
    return this.#records;
  }

  /** The time at which each member died or left, oldest first. */
  get tombstones(): ReadonlyMap<NodeId, number> {
    return this.#tombstones;
  }

  get liveCount(): number {
    return this.#live.length;
  }

  set(now: number, record: MemberRecord): void {
    const { id } = record;
    const wasLive = isLive(this.#records.get(id));
    this.#records.set(id, record);
    if (isLive(record) === wasLive) return;
    if (wasLive) {
      const index = this.#live.indexOf(id);
      this.#live.splice(index, 1);
      if (index < this.#cursor) this.#cursor -= 1;
      this.#tombstones.set(id, now);
    } else {
      this.#live.push(id);
      this.#tombstones.delete(id);
    }
  }

  /** Removes a member that is not live. */
  forget(id: NodeId): void {
    this.#records.delete(id);
    this.#tombstones.delete(id);
  }

  /**
   * Round robin with a new random order in each pass, so a member is probed at least once in
   * 2n - 1 periods (SWIM, section 4.3). Each call makes one step of a Fisher-Yates shuffle.
   */
  nextProbeTarget(): NodeId | undefined {
    const live = this.#live;
    if (live.length === 0) return undefined;
    if (this.#cursor >= live.length) this.#cursor = 0;
    const index = this.#cursor + Math.floor(this.#random() * (live.length - this.#cursor));
    const target = live[index]!;
    live[index] = live[this.#cursor]!;
    live[this.#cursor++] = target;
    return target;
  }

  /** Returns up to `count` distinct live members other than `except`, by Floyd's sampling. */
  sample(count: number, except?: NodeId): NodeId[] {
    const live = this.#live;
    const wanted = Math.min(live.length, except === undefined ? count : count + 1);
    const chosen: NodeId[] = [];
    for (let last = live.length - wanted; last < live.length; last += 1) {
      const id = live[Math.floor(this.#random() * (last + 1))]!;
      chosen.push(chosen.includes(id) ? live[last]! : id);
    }
    return chosen.filter((id) => id !== except).slice(0, count);
  }
}
