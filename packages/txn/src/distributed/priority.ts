/**
 * Guarantees progress while some processes run release 0.3.0, which ignores the queue of claims. In
 * that release, a transaction that keeps losing conflicts pauses all writers by putting an intent
 * on the key `PRIORITY`. This class takes and obeys the same lock.
 *
 * The lock has no heartbeats, so a writer waits for at most `recoveryMs`. Safety does not rely on
 * it.
 */

import { sleep } from '@ds/clock';
import { eitherSignal } from '@ds/internal';
import { hasCode } from '@ds/kv';
import { encodeStored, type Intent } from '@ds/kv/intents';
import { bytesOfKey } from '../keys.ts';
import type { Protocol } from './context.ts';
import { DEFAULT_HOME, PRIORITY } from './format.ts';

const KEY = /* @__PURE__ */ bytesOfKey(PRIORITY);
/** No transaction of release 0.3.0 ranks lower, so none aborts the lock early. */
const LOWEST_RANK = '0';

export class PriorityGate {
  isClosed = false;
  readonly #protocol: Protocol;
  #nextPollMs = Number.NEGATIVE_INFINITY;

  constructor(protocol: Protocol) {
    this.#protocol = protocol;
  }

  /** Reads the lock in the background, unless that was done recently. */
  poll(): void {
    const { store, settings, recoveryMs, closing, cleanUp } = this.#protocol;
    if (settings.clock.monotonic() < this.#nextPollMs) return;
    this.#nextPollMs = Number.POSITIVE_INFINITY;
    void cleanUp(undefined, async (limit) => {
      try {
        this.isClosed = (await store.get(KEY, eitherSignal(limit, closing))) !== undefined;
      } finally {
        this.#nextPollMs = settings.clock.monotonic() + recoveryMs / 20;
      }
    });
  }

  /**
   * Waits until the priority lock is released, if `poll` has seen one. The caller must have no
   * intents in the store, or the wait could deadlock.
   */
  async pass(signal: AbortSignal): Promise<void> {
    if (!this.isClosed) return;
    try {
      await this.#protocol.intents.read(KEY, signal).catch(unlessUnavailable);
    } finally {
      this.isClosed = false;
    }
  }

  /**
   * Takes the priority lock if it is free, and holds it until `signal` aborts. Resolves once the
   * other writers have had time to notice the lock.
   */
  async lock(signal: AbortSignal): Promise<void> {
    const { store, records, intents, settings, recoveryMs, newId, cleanUp } = this.#protocol;
    const name = { id: newId(), home: DEFAULT_HOME };
    const intent: Intent = { type: 'intent', id: name.id, before: undefined, after: undefined };
    const unlock = () =>
      cleanUp(name.id, async (limit) => {
        const record = await records.read(name, limit);
        if (record) await records.remove(name, record.version, limit);
        await intents.release([{ key: KEY, intent, version: undefined }], 'aborted', limit);
      });
    signal.throwIfAborted();
    signal.addEventListener('abort', unlock, { once: true });
    try {
      await intents.read(KEY, signal);
      await records.writePending(name, LOWEST_RANK, undefined, signal);
      await store.swap(
        { type: 'put', key: KEY, value: encodeStored(intent), if: 'absent' },
        signal,
      );
    } catch (error) {
      unlessUnavailable(error);
    }
    await sleep(settings.clock, recoveryMs / 10, signal);
  }
}

/** The transaction may not need the lock's shard for anything else. */
function unlessUnavailable(error: unknown): void {
  if (!hasCode(error, 'KV_UNAVAILABLE', 'KV_UNCERTAIN')) throw error;
}
