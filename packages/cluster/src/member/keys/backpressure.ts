/** Backpressure on the large writes of a client. `WriteWindow` explains why. */
import { type Clock, deadline } from '@ds/clock';
import { eitherSignal, type WriteWindow } from '@ds/internal';
import { createKv, type Kv, KvError, type Write } from '@ds/kv';

/** Just below the send queue of a client's connection, so that small requests still fit. */
export const SEND_WINDOW_BYTES = 2_050_000;

export interface BackpressureOptions {
  readonly window: WriteWindow;
  /** A write that has waited this long fails with `KV_UNAVAILABLE`. */
  readonly maxWaitMs: number;
  readonly clock: Clock;
}

/** Returns a view of `kv` whose large writes pass through the window. Closing it closes `kv`. */
export function withBackpressure(kv: Kv, { window, maxWaitMs, clock }: BackpressureOptions): Kv {
  const closing = new AbortController();
  // A write that has to wait must still be validated and copied during the call.
  const queued = createKv({
    guarantees: { ...kv.guarantees, watch: false },
    get: kv.get,
    range: kv.range,
    async write(writes, call) {
      const signal = eitherSignal(call.signal, closing.signal);
      using limit = deadline(clock, maxWaitMs, signal);
      try {
        const send = () => kv.batch(writes.map(withoutUndefined), call);
        return await window.run(send, limit.signal, batchBytes(writes));
      } catch (error) {
        if (signal.aborted || error !== limit.signal.reason) throw error;
        const message =
          `the write waited ${maxWaitMs} ms for earlier writes to commit, and had no effect; ` +
          'retry with less concurrency, or check the members and their disks';
        throw new KvError('KV_UNAVAILABLE', message);
      }
    },
    close() {
      closing.abort(new KvError('KV_CLOSED', 'the store is closed'));
      return kv.close();
    },
  });
  const writeLarge = <T>(bytes: number, write: (to: Kv) => Promise<T>): Promise<T> =>
    window.hasRoom(bytes) ? window.run(() => write(kv), undefined, bytes) : write(queued);
  return {
    ...kv,
    put(key, value, options) {
      const bytes = lengthOf(key) + lengthOf(value);
      if (window.mayBypass(bytes)) return kv.put(key, value, options);
      return writeLarge(bytes, (to) => to.put(key, value, options));
    },
    delete: (key, options) => (window.hasWaiters ? queued : kv).delete(key, options),
    batch(writes, options) {
      const bytes = batchBytes(writes);
      if (window.mayBypass(bytes)) return kv.batch(writes, options);
      return writeLarge(bytes, (to) => to.batch(writes, options));
    },
    close: queued.close,
    [Symbol.asyncDispose]: queued.close,
  };
}

/** Counts a character as one byte, and an invalid argument, which the store rejects, as none. */
function lengthOf(input: unknown): number {
  return typeof input === 'string' || input instanceof Uint8Array ? input.length : 0;
}

function batchBytes(writes: unknown): number {
  if (!Array.isArray(writes)) return 0;
  let bytes = 0;
  for (const write of writes) bytes += lengthOf(write?.key) + lengthOf(write?.value);
  return bytes;
}

/** A checked write has every field, but `batch` accepts only those of the write's type. */
function withoutUndefined(write: object): Write {
  return Object.fromEntries(
    Object.entries(write).filter(([, value]) => value !== undefined),
  ) as Write;
}
