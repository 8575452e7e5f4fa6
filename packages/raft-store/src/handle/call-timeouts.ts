/** Adds `timeoutMs` to the reads and writes of a handle, as a signal that aborts after that time. */
import { type Clock, deadline } from '@ds/clock';
import { argument, positive, signal as signalKind } from '@ds/internal';
import { type Input, KvError } from '@ds/kv';
import type { RaftStoreHandle, StoreCallOptions } from './api.ts';

type Handle = RaftStoreHandle<unknown, Input>;

/** Replaces methods of `handle`. A call without `timeoutMs` passes through unchanged. */
export function withTimeouts(handle: Handle, clock: Clock): Handle {
  const { get, range, put, delete: remove, batch, increment, query } = handle;

  function timed<Options extends StoreCallOptions, T>(
    options: Options | undefined,
    call: (options: Options | undefined) => Promise<T>,
  ): Promise<T> {
    return options?.timeoutMs === undefined ? call(options) : callUntil(clock, options, call);
  }

  return Object.assign(handle, {
    get: (key, options) => timed(options, (rest) => get(key, rest)),
    range: (bounds, options) => timed(options, (rest) => range(bounds, rest)),
    put: (key, value, options) => timed(options, (rest) => put(key, value, rest)),
    delete: (key, options) => timed(options, (rest) => remove(key, rest)),
    batch: (writes, options) => timed(options, (rest) => batch(writes, rest)),
    increment: (key, amount, options) => timed(options, (rest) => increment(key, amount, rest)),
    query: (index, bounds, options) => timed(options, (rest) => query(index, bounds, rest)),
  } satisfies Partial<Handle>);
}

async function callUntil<Options extends StoreCallOptions, T>(
  clock: Clock,
  options: Options,
  call: (options: Options) => Promise<T>,
): Promise<T> {
  const { timeoutMs, signal, ...others } = options;
  if (signal !== undefined) argument('the signal', signal, signalKind);
  using limit = deadline(clock, argument('timeoutMs', timeoutMs, positive), signal);
  try {
    return await call({ ...others, signal: limit.signal } as Options);
  } catch (cause) {
    // A write that may have been sent rejects with KV_UNCERTAIN, and not with the signal's reason.
    if (signal?.aborted || !limit.signal.aborted || cause !== limit.signal.reason) throw cause;
    const message = `no result within ${timeoutMs} ms, and the call had no effect; check that the store's replicas are up`;
    throw new KvError('KV_UNAVAILABLE', message, { cause });
  }
}
