/**
 * Detects that the shard of one of the protocol's reserved keys is down, so that a transaction with
 * no keys of its own on that shard can work around the outage. Detecting the outage delays one
 * transaction by up to `recoveryMs`. Later transactions skip the shard immediately, until a
 * background probe finds that it is back.
 */

import { deadline } from '@ds/clock';
import { eitherSignal, orAborted } from '@ds/internal';
import { hasCode } from '@ds/kv/internal';
import type { Context } from './context.ts';

export const UNREACHABLE: unique symbol = Symbol('unreachable');

export class Reachability {
  readonly #context: Context;
  /** By unreachable shard: when to probe it next. */
  readonly #nextProbeMs = new Map<string, number>();

  constructor(context: Context) {
    this.#context = context;
  }

  /**
   * Runs `work`, which accesses the reserved key `key`. Returns `UNREACHABLE` if the key's shard is
   * down.
   * @param touched the shards that hold the caller's own keys. The caller cannot do without those,
   * so their errors are thrown instead.
   */
  async optional<T>(
    key: Uint8Array,
    touched: ReadonlySet<string | undefined>,
    signal: AbortSignal,
    work: (signal: AbortSignal) => Promise<T>,
  ): Promise<T | typeof UNREACHABLE> {
    const { store, settings, recoveryMs } = this.#context;
    const shard = store.shardOf(key);
    if (shard === undefined || touched.has(shard)) return work(signal);
    if (this.#nextProbeMs.has(shard)) {
      this.#probe(shard, key);
      return UNREACHABLE;
    }
    const stop = new AbortController();
    const result = work(eitherSignal(signal, stop.signal));
    const timeout = deadline(settings.clock, recoveryMs / 2, signal);
    try {
      return await orAborted(result, timeout.signal);
    } catch (error) {
      signal.throwIfAborted();
      if (!timeout.signal.aborted && !hasCode(error, 'KV_UNAVAILABLE', 'KV_UNCERTAIN')) throw error;
    } finally {
      timeout[Symbol.dispose]();
    }
    // One slow or lost message is no outage.
    if (await this.#answers(key, signal)) return result;
    stop.abort();
    signal.throwIfAborted();
    if (!this.#nextProbeMs.has(shard)) this.#nextProbeMs.set(shard, Number.NEGATIVE_INFINITY);
    return UNREACHABLE;
  }

  async #answers(key: Uint8Array, signal: AbortSignal): Promise<boolean> {
    const { store, settings, recoveryMs } = this.#context;
    const limit = deadline(settings.clock, recoveryMs / 2, signal);
    try {
      await store.get(key, limit.signal);
      return true;
    } catch (error) {
      if (limit.signal.aborted || hasCode(error, 'KV_UNAVAILABLE')) return false;
      throw error;
    } finally {
      limit[Symbol.dispose]();
    }
  }

  #probe(shard: string, key: Uint8Array): void {
    const { settings, recoveryMs, closing, cleanUp } = this.#context;
    if (settings.clock.monotonic() < this.#nextProbeMs.get(shard)!) return;
    this.#nextProbeMs.set(shard, Number.POSITIVE_INFINITY);
    void cleanUp(undefined, async () => {
      try {
        if (await this.#answers(key, closing)) this.#nextProbeMs.delete(shard);
      } finally {
        const nextMs = settings.clock.monotonic() + recoveryMs / 20;
        if (this.#nextProbeMs.has(shard)) this.#nextProbeMs.set(shard, nextMs);
      }
    });
  }
}
