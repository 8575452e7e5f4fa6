/**
 * Runs the read-modify-write calls of one key one after another, so that they do not conflict.
 *
 * A call that finds the store unavailable also fails those that wait behind it, which would
 * otherwise each wait for a timeout of their own.
 */
import { byteString, offAbort, onAbort } from '@ds/internal';
import { KvError } from '@ds/kv';
import { isTransient, messageOf } from '../../member/polling.ts';

/** Starts a waiting call, or fails it. */
type Waiter = (failure: KvError | undefined) => void;

export class KeyQueue {
  /** For each key with a running call: those that wait, in order. Most keys have none. */
  readonly #waiting = new Map<string, Set<Waiter> | undefined>();

  /** Whether a call of this key would wait. */
  isBusy(key: Uint8Array): boolean {
    return this.#waiting.has(byteString(key));
  }

  async run<T>(
    key: Uint8Array,
    signal: AbortSignal | undefined,
    call: () => Promise<T>,
  ): Promise<T> {
    const name = byteString(key);
    if (this.#waiting.has(name)) await this.#turn(name, signal);
    else this.#waiting.set(name, undefined);
    try {
      return await call();
    } catch (cause) {
      if (isTransient(cause) && !signal?.aborted) {
        const message = `the write had no effect, because an earlier one of its key failed: ${messageOf(cause)}`;
        const failure = new KvError('KV_UNAVAILABLE', message, { cause });
        for (const waiter of this.#waiting.get(name) ?? []) waiter(failure);
      }
      throw cause;
    } finally {
      const next = this.#waiting.get(name)?.values().next().value;
      if (next) next(undefined);
      else this.#waiting.delete(name);
    }
  }

  #turn(name: string, signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted();
    const waiters = this.#waiting.get(name) ?? new Set();
    this.#waiting.set(name, waiters);
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        waiters.delete(waiter);
        reject(signal!.reason);
      };
      const waiter: Waiter = (failure) => {
        waiters.delete(waiter);
        if (signal) offAbort(signal, abort);
        if (failure) reject(failure);
        else resolve();
      };
      waiters.add(waiter);
      if (signal) onAbort(signal, abort);
    });
  }
}
