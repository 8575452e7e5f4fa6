/**
 * Slows the writers of a shard that is about to fill, so that a move can take data away faster than
 * they add it.
 *
 * A router may write a budget of a sixteenth of the shard's free space, and then measures that
 * space again. While space is low and data is being moved, the router gets only one budget per
 * sixteenth of `timeoutMs`. Writers therefore slow down in proportion to the space left. If no move
 * is expected, waiting would not help, so the shard itself decides what fits. Deletes are never
 * delayed.
 */
import { sleep } from '@ds/clock';
import { eitherSignal } from '@ds/internal';
import type { CheckedWrite, KvHealth } from '@ds/kv';
import type { Router } from './routing/router.ts';
import type { Shard } from './shards.ts';

/** Space is low below this part of the capacity, which is the shard's size plus its free space. */
const LOW_SHARE = 0.25;
/** Writers wait rather than use this part, which covers other routers' budgets. */
const RESERVED_SHARE = 0.02;
const BUDGETS = 16;

/** The bytes that a shard can take before its space is low. Negative once it is. */
export function roomOf({ usedBytes = 0, freeBytes }: KvHealth): number {
  if (freeBytes === undefined) return Number.POSITIVE_INFINITY;
  return freeBytes - LOW_SHARE * (usedBytes + freeBytes);
}

/** The bytes that a shard can take before it counts as full. */
export function headroomOf({ usedBytes = 0, freeBytes }: KvHealth): number {
  if (freeBytes === undefined) return Number.POSITIVE_INFINITY;
  return freeBytes - RESERVED_SHARE * (usedBytes + freeBytes);
}

export function budgetOf(health: KvHealth): number {
  return Math.max(0, headroomOf(health) / BUDGETS);
}

export function putBytes(writes: readonly CheckedWrite[]): number {
  let bytes = 0;
  for (const each of writes) if (each.type === 'put') bytes += each.key.length + each.value.length;
  return bytes;
}

export class Backpressure {
  /** Each running balancer adds the function that ends its pause. */
  readonly balancers: Set<() => void> = new Set();
  /** The writes that were delayed. */
  throttled = 0;
  readonly #router: Router;
  readonly #refills = new WeakMap<Shard, Promise<boolean>>();

  constructor(router: Router) {
    this.#router = router;
  }

  /** Takes `bytes` from the budget, if it has them. */
  spend({ state }: Shard, bytes: number): boolean {
    if (bytes > state.budgetBytes && bytes > 0) return false;
    state.budgetBytes -= bytes;
    return true;
  }

  /** Waits for a budget, at most until `untilMs`, or until `hasMoved()`. */
  async admit(
    shard: Shard,
    bytes: number,
    wait: { untilMs: number; signal: AbortSignal | undefined; hasMoved(): boolean },
  ): Promise<void> {
    const { clock, options, monitor } = this.#router;
    const { state } = shard;
    const signal = eitherSignal(wait.signal, this.#router.signal);
    const pauseMs = options.timeoutMs / BUDGETS;
    for (let isFirst = true; !this.spend(shard, bytes); isFirst = false) {
      if (roomOf(state.health) < 0 && this.#expectsRelief()) {
        if (isFirst) this.throttled += 1;
        for (const wake of this.balancers) wake();
        if (clock.monotonic() + pauseMs >= wait.untilMs) return;
        await sleep(clock, pauseMs, signal);
        if (wait.hasMoved() || this.spend(shard, bytes)) return;
      }
      const isLeader = !this.#refills.has(shard);
      if (isLeader) {
        const refill = monitor.measure(shard).then((health) => {
          this.#refills.delete(shard);
          state.budgetBytes = budgetOf(health);
          return headroomOf(health) >= bytes;
        });
        this.#refills.set(shard, refill);
      }
      const fits = await this.#refills.get(shard);
      signal.throwIfAborted();
      const isThrottling = roomOf(state.health) < 0 && this.#expectsRelief();
      // A write that exceeds a whole budget takes all of it.
      if (!isThrottling || (isLeader && fits)) {
        state.budgetBytes = Math.max(0, state.budgetBytes - bytes);
        return;
      }
    }
  }

  #expectsRelief(): boolean {
    return this.balancers.size > 0 || this.#router.map.plan !== undefined;
  }
}
