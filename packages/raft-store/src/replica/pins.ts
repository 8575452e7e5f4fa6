/**
 * The parts of snapshots that one replica keeps. A *pin* is a snapshot of the engine, which holds on
 * to overwritten data until it is released. So each has a lifetime, and a lease that ends sooner if
 * its holder dies. Pins are not replicated, and do not survive a restart.
 */
import type { KvStateMachineSnapshot } from '@ds/raft';
import { PIN_LEASE_MS, type SnapshotRequest } from '../format/snapshots.ts';
import type { ShardMachine } from './machine.ts';
import type { ShardView } from './reads.ts';
import { ShardState } from './shard-state.ts';

export interface Pinned extends ShardView {
  readonly reader: KvStateMachineSnapshot;
  /** On the wall clock. */
  readonly timeMs: number;
  /** Both on the monotonic clock. */
  readonly endsAtMs: number;
  leaseEndsAtMs: number;
}

const MAX_PINS = 64;

export class Pins {
  readonly #pins = new Map<string, Pinned>();

  get size(): number {
    return this.#pins.size;
  }

  /**
   * Pins the current state of `machine`, which must not be applying entries. A repeated request
   * with the same id returns the existing pin.
   */
  add(
    { id, lifetimeMs }: SnapshotRequest,
    machine: ShardMachine,
    timeMs: number,
    nowMs: number,
  ): Pinned {
    const known = this.renew(id, nowMs);
    if (known) return known;
    if (this.#pins.size >= MAX_PINS) {
      throw new RangeError(`${MAX_PINS} snapshots are open already; close some`);
    }
    const reader = machine.snapshot();
    const state = new ShardState(machine.state.shard);
    state.load(reader);
    const pinned = {
      reader,
      state,
      visibleSequence: state.counters.sequence,
      timeMs,
      endsAtMs: nowMs + lifetimeMs,
      leaseEndsAtMs: nowMs + PIN_LEASE_MS,
    };
    this.#pins.set(id, pinned);
    return pinned;
  }

  /** Undefined if the pin has ended, or this replica never had it. */
  renew(id: string, nowMs: number): Pinned | undefined {
    const pinned = this.#pins.get(id);
    if (pinned) pinned.leaseEndsAtMs = nowMs + PIN_LEASE_MS;
    return pinned;
  }

  release(id: string): void {
    this.#pins.get(id)?.reader.release();
    this.#pins.delete(id);
  }

  expire(nowMs: number): void {
    for (const [id, { endsAtMs, leaseEndsAtMs }] of this.#pins) {
      if (Math.min(endsAtMs, leaseEndsAtMs) <= nowMs) this.release(id);
    }
  }
}
