/**
 * The rule of every `close` that can wait: it waits for the user's writes, and only for a bounded
 * time for the component's own background work. An abort of its `signal` ends both waits.
 *
 * A component writes its close as a list of steps, and passes those that depend on another system
 * through {@link Shutdown.wait}. Once one wait has been given up, all later ones return immediately.
 * So the bounds do not add up, and the steps that release timers and connections always run.
 */
import { signal as signalKind } from '../arguments/validators.ts';
import { isPlainObject } from '../json/json.ts';
import { InFlightMap } from './in-flight-map.ts';
import { offAbort, onAbort, orAborted } from './on-abort.ts';
import type { TimerSource } from './shared-timer.ts';

// Give this parameter a default value, so that `close.length` is 0. Mocha and Jest pass a `done`
// callback to a hook that declares a parameter, and then wait for it to be called.
/** The options of a `close` that waits for writes. */
export interface ShutdownOptions {
  /**
   * Ends the wait. `close` then releases everything, and rejects if writes are unconfirmed. The
   * error has their number as `unconfirmed`, and the signal's reason as `cause`.
   * @default undefined
   */
  readonly signal?: AbortSignal | undefined;
}

export interface ShutdownHost {
  readonly clock: Pick<TimerSource, 'setTimer'>;
  /** Creates the package's error for an aborted close. */
  error(message: string, options: ErrorOptions): Error;
  /** Counts the user's unconfirmed writes that do not pass through {@link Shutdown.track}. */
  untracked?(): number;
}

/** Background work gets two seconds. They pass in ticks, so a pause of the process uses up only one. */
const BACKGROUND_TICKS = 8;
const TICK_MS = 250;

export class Shutdown {
  readonly #host: ShutdownHost;
  readonly #aborted = new AbortController();
  readonly #givenUp = new AbortController();
  /** Each rejects one tracked write. */
  readonly #writes = new InFlightMap<object, (error: Error) => void>();
  #ticksLeft = BACKGROUND_TICKS;
  #closing: Promise<void> | undefined;
  #isDone = false;
  #failure: Error | undefined;

  constructor(host: ShutdownHost) {
    this.#host = host;
  }

  /** Aborts when the signal of any call of {@link close} does. */
  get aborted(): AbortSignal {
    return this.#aborted.signal;
  }

  /** Aborts with {@link aborted}, or when the time for background work is used up. */
  get givenUp(): AbortSignal {
    return this.#givenUp.signal;
  }

  /**
   * Whether background work may begin a further piece. The second half of its time is kept for the
   * pieces in progress, so that none is given up halfway while the other system is healthy.
   */
  get mayBeginWork(): boolean {
    return this.#ticksLeft > BACKGROUND_TICKS / 2 && !this.givenUp.aborted;
  }

  /** Whether {@link close} has been called. */
  get hasBegun(): boolean {
    return this.#closing !== undefined;
  }

  /** Counts a user's write as unconfirmed until it settles. An aborted close rejects the result. */
  track<T>(write: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#writes.set(reject, reject);
      write.then(
        (result) => {
          this.#writes.delete(reject);
          resolve(result);
        },
        (error) => {
          this.#writes.delete(reject);
          reject(error);
        },
      );
    });
  }

  /**
   * Runs `steps` on the first call. All calls have the same outcome, and any of them can abort.
   * @param options the argument of the public `close`
   */
  close(options: unknown, steps: () => Promise<unknown>): Promise<void> {
    if (this.#closing === undefined) {
      // Assigned first, because a step may call a listener that calls `close`.
      let settle: (closed: Promise<void>) => void = () => {};
      this.#closing = new Promise((resolve) => (settle = resolve));
      settle(this.#run(steps));
    }

    const signal = closeSignalOf(options);
    if (signal === undefined || this.#isDone) return this.#closing;

    const abort = (): void => this.#abort(signal.reason);
    if (signal.aborted) abort();
    else onAbort(signal, abort);
    return this.#closing.finally(() => offAbort(signal, abort));
  }

  /**
   * Waits for `work` while any write is unconfirmed, and then for the time that is left for
   * background work. It cancels nothing. Calls must not overlap.
   */
  async wait(work: Promise<unknown> | undefined): Promise<void> {
    const { clock } = this.#host;
    const tick = (): void => {
      if (this.unconfirmed === 0) this.#ticksLeft -= 1;
      if (this.#ticksLeft > 0) timer = clock.setTimer(TICK_MS, tick);
      else this.#givenUp.abort(this.#host.error('close has stopped waiting for this call', {}));
    };

    let timer = clock.setTimer(TICK_MS, tick);
    try {
      await waitUnless(this.givenUp, work);
    } finally {
      timer.cancel();
    }
  }

  /** Waits for work that the bound does not apply to, such as a commit to a local store. */
  waitUnlessAborted(work: Promise<unknown> | undefined): Promise<void> {
    return waitUnless(this.aborted, work);
  }

  /** Closes a component that this one owns. Its writes are made for this one's, and so are not counted. */
  async closePart(close: (options: ShutdownOptions) => unknown): Promise<void> {
    try {
      await close({ signal: this.aborted });
    } catch (error) {
      if (!this.aborted.aborted || Object(error).cause !== this.aborted.reason) throw error;
    }
  }

  /** The number of the user's writes that have not settled. */
  get unconfirmed(): number {
    return this.#writes.size + (this.#host.untracked?.() ?? 0);
  }

  async #run(steps: () => Promise<unknown>): Promise<void> {
    try {
      await steps();
    } finally {
      this.#isDone = true;
    }
    if (this.#failure !== undefined) throw this.#failure;
  }

  #abort(cause: unknown): void {
    if (this.#isDone || this.aborted.aborted) return;

    const unconfirmed = this.unconfirmed;
    const writes = unconfirmed === 1 ? '1 write' : `${unconfirmed} writes`;
    const message = `close was aborted with ${writes} unconfirmed; check what was stored before repeating any`;
    const error = Object.assign(this.#host.error(message, { cause }), { unconfirmed });
    if (unconfirmed > 0) this.#failure = error;

    for (const reject of this.#writes.values()) reject(error);
    this.#writes.clear();
    this.#aborted.abort(cause);
    this.#givenUp.abort(error);
  }
}

/**
 * Programs pass `close` as a callback, which hands it an exit code, an event or a test's context.
 * So anything but a plain object with an `AbortSignal` is ignored.
 */
export function closeSignalOf(options: unknown): AbortSignal | undefined {
  const signal = isPlainObject(options) ? options.signal : undefined;
  return signalKind.accepts(signal) ? (signal as AbortSignal) : undefined;
}

/** Waits for `work`, or resolves early when `signal` aborts. */
export async function waitUnless(
  signal: AbortSignal | undefined,
  work: Promise<unknown> | undefined,
): Promise<void> {
  try {
    await orAborted(Promise.resolve(work), signal);
  } catch (error) {
    if (!signal?.aborted || error !== signal.reason) throw error;
  }
}
