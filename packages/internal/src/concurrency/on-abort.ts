/**
 * Multiplexes abort listeners.
 *
 * One signal often serves many calls, and Node warns of a leak from the eleventh listener on. Each
 * signal therefore gets a single listener that calls all others. {@link onAbort} and
 * {@link offAbort} otherwise behave like `addEventListener` and `removeEventListener`.
 */
interface Listeners {
  readonly all: Set<() => void>;
  readonly fire: () => void;
}

const known = new WeakMap<AbortSignal, Listeners>();

/** Calls `listener` once when `signal` aborts. Does nothing if it has already aborted. */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): void {
  if (signal === undefined) return;
  let listeners = known.get(signal);
  if (listeners === undefined) {
    const all = new Set<() => void>();
    const fire = (): void => {
      // A listener may remove others, which must then not be called.
      for (const next of [...all]) {
        if (!all.delete(next)) continue;
        try {
          next();
        } catch (error) {
          // Keep calling the remaining listeners, and surface the error as an unhandled rejection.
          void Promise.reject(error);
        }
      }
    };
    listeners = { all, fire };
    known.set(signal, listeners);
    signal.addEventListener('abort', fire, { once: true });
  }
  listeners.all.add(listener);
}

export function offAbort(signal: AbortSignal | undefined, listener: () => void): void {
  const listeners = signal && known.get(signal);
  if (!listeners?.all.delete(listener) || listeners.all.size > 0) return;
  signal!.removeEventListener('abort', listeners.fire);
  known.delete(signal!);
}

/** Waits for `promise`. An abort ends the wait but does not cancel the underlying work. */
export function orAborted<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return promise;
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason);
    if (signal.aborted) abort();
    else onAbort(signal, abort);
    // Attached even after an abort, because an unhandled rejection would terminate the process.
    promise.then(resolve, reject).finally(() => offAbort(signal, abort));
  });
}
