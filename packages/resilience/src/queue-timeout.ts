/**
 * Marks timeouts that a local queue caused. They say nothing about the service, so a circuit
 * breaker does not count them.
 */

/** Registered, because `require` and `import` load separate copies of this package. */
const QUEUE_TIMEOUT = /* @__PURE__ */ Symbol.for('@ds/resilience/queue-timeout');

/** Does nothing unless `error` is a `TimeoutError`. */
export function markQueueTimeout(error: unknown): void {
  if ((error as Error | undefined)?.name !== 'TimeoutError') return;
  Reflect.defineProperty(error as Error, QUEUE_TIMEOUT, { value: true });
}

export function isQueueTimeout(error: unknown): boolean {
  return QUEUE_TIMEOUT in Object(error);
}
