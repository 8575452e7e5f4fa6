/**
 * Backpressure for a burst of calls, such as a `Promise.all` over a large import.
 *
 * A `RaftClient` has room for 4,096 requests, and each further call backs off and retries by itself.
 * Thousands of such retries take all of the CPU, so that heartbeats are late and nothing commits.
 * Here, the further calls wait in order instead, without a timer or a message.
 */
import { Bulkhead } from '@ds/resilience';
import type { CallOptions } from '../../clients/client.ts';

/** Leaves room in the client for a window of queries beside one of proposals. */
const MAX_IN_FLIGHT = 1_024;

/**
 * Returns `call`, limited to `MAX_IN_FLIGHT` at a time. Once the client is closed, `call` rejects,
 * which also drains the queue.
 */
export function windowed<Options extends CallOptions>(
  call: (encoded: Uint8Array, options?: Options) => Promise<Uint8Array>,
): typeof call {
  // A queued call holds only what its caller is already waiting for.
  const window = new Bulkhead({ maxConcurrent: MAX_IN_FLIGHT, maxQueue: Number.MAX_SAFE_INTEGER });
  return (encoded, options) =>
    window.run(() => call(encoded, options), { signal: options?.signal });
}
