/** Epidemic broadcast: each node delivers a payload once, and piggybacks it on its own messages. */
import { ReplayWindow } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import type { MemberRecord } from './member-record.ts';
import type { MemberTable } from './member-table.ts';
import { type BroadcastRecord, measurePayload, PIGGYBACK_BYTES } from './messages.ts';
import { RumorQueue } from './rumor-queue.ts';

/**
 * How many of an origin's latest sequence numbers are tracked. An older broadcast counts as already
 * seen. With a plain cache of recent ids it would count as new, and nodes would forward old
 * broadcasts to each other forever.
 */
const REPLAY_WINDOW = 2_048;

/** Applies separately to this node's broadcasts and to those that it forwards. */
export const MAX_QUEUED_BROADCASTS = 1_024;
/** The runs of one member whose broadcasts are still told apart. */
const MAX_BOOTS = 4;

export class Broadcasts {
  readonly #queue = new RumorQueue<BroadcastRecord, BroadcastRecord>();
  readonly #windows = new Map<NodeId, Map<number, ReplayWindow>>();
  /** The queued broadcasts that originate here. */
  readonly #own = new Set<BroadcastRecord>();
  #sequence = 0;

  get size(): number {
    return this.#queue.size;
  }

  /** Queues a broadcast of this node. Returns false if there is no room. */
  originate({ id: origin, boot }: MemberRecord, payload: unknown): boolean {
    if (this.#own.size >= MAX_QUEUED_BROADCASTS) return false;
    const broadcast = { origin, boot, sequence: this.#sequence, payload };
    this.#enqueue(broadcast);
    this.#own.add(broadcast);
    this.#sequence += 1;
    return true;
  }

  /** Queues a broadcast of another node. Returns false if there is no room. */
  forward(broadcast: BroadcastRecord): boolean {
    if (this.#queue.size - this.#own.size >= MAX_QUEUED_BROADCASTS) return false;
    this.#enqueue(broadcast);
    return true;
  }

  /** Marks a broadcast as seen, and returns whether it was new. */
  admit({ origin, boot, sequence }: BroadcastRecord, table: MemberTable): boolean {
    let windows = this.#windows.get(origin);
    if (!windows?.has(boot)) {
      // Start tracking only the current run of a known member. An earlier run's window may have
      // been discarded, and a new one would let its broadcasts be delivered again.
      if (table.records.get(origin)?.boot !== boot) return false;
      windows ??= new Map();
      this.#windows.set(origin, windows.set(boot, new ReplayWindow(REPLAY_WINDOW)));
      if (windows.size > MAX_BOOTS) windows.delete(windows.keys().next().value!);
    }
    return windows.get(boot)!.admit(sequence);
  }

  /** The broadcasts for one message. Each leaves the queue after `limit` transmissions. */
  take(limit: number): BroadcastRecord[] {
    const broadcasts = this.#queue.take(PIGGYBACK_BYTES, limit);
    for (const broadcast of broadcasts) {
      if (!this.#queue.has(broadcast)) this.#own.delete(broadcast);
    }
    return broadcasts;
  }

  forget(origin: NodeId): void {
    this.#windows.delete(origin);
  }

  #enqueue(broadcast: BroadcastRecord): void {
    const bytes = 64 + 3 * broadcast.origin.length + measurePayload(broadcast.payload);
    this.#queue.add(broadcast, broadcast, bytes);
  }
}
