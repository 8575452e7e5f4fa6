/**
 * A watermark for each key: an operator has emitted a result that a record of this key with an
 * earlier timestamp would have changed, so such a record is late.
 *
 * An entry is needed only until the operator's own watermark makes those records late anyway.
 * Memory therefore depends on the keys that were recently active.
 */
import type { OperatorContext } from './graph.ts';
import type { StateMap } from './state.ts';
import type { Timers } from './timers.ts';

/** The stored map of the watermarks that enter a task, and of those of single keys. */
export const WATERMARKS = 'watermarks';

type Address = [map: string, key: string];

export class KeyWatermarks {
  readonly #times: StateMap<number>;
  /** Invariant: each key has a timer that fires no later than its watermark. */
  readonly #expiries: Timers;

  constructor(context: OperatorContext) {
    this.#times = context.state(WATERMARKS, (key, time: number) => this.#expiries.add(time, key));
    this.#expiries = context.timers('watermark-expiries');
  }

  get(key: string): number | undefined {
    return this.#times.get(key);
  }

  raise(key: string, time: number): void {
    const current = this.#times.get(key);
    if (current === undefined) this.#expiries.add(time, key);
    if (current === undefined || time > current) this.#times.set(key, time);
  }

  /** Forgets the watermarks up to `horizon`, inclusive. */
  expire(horizon: number): void {
    this.#expiries.fire(horizon, this.#onExpiry);
  }

  readonly #onExpiry = (key: string, due: number): void => {
    const time = this.#times.get(key)!;
    if (time > due) this.#expiries.add(time, key);
    else this.#times.delete(key);
  };
}

/**
 * Where an entry of a state map is stored. The key watermarks of all operators share the task's map
 * of watermarks, under `<node>/<key>`. A worker that does not know them rejects an unknown map, but
 * preserves an unknown key of that one, so it can still take the task over.
 */
export function storedAddress(map: string, key: string): Address {
  if (!map.endsWith(`/${WATERMARKS}`)) return [map, key];
  return [WATERMARKS, map.slice(0, -WATERMARKS.length) + key];
}

/** The inverse of {@link storedAddress}. */
export function operatorAddress(map: string, key: string): Address {
  const prefixLength = map === WATERMARKS ? key.indexOf('/') + 1 : 0;
  if (prefixLength === 0) return [map, key];
  return [key.slice(0, prefixLength) + WATERMARKS, key.slice(prefixLength)];
}
