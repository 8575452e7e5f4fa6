/** A test worker with a manual clock, which can be killed and restarted. */
import type { Clock } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import type { KeyValueStore } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { openSagas, type Sagas, type SagasOptions } from '../../src/index.ts';

export class Fixture {
  readonly clock: ManualClock = new ManualClock({ wallMs: Date.UTC(2030, 0) });
  /** Survives restarts. */
  readonly store: MemoryStore = new MemoryStore();
  readonly #defaults: SagasOptions;
  #programs = 0;

  constructor(defaults: SagasOptions) {
    this.#defaults = defaults;
  }

  /** Kills the previous worker without a shutdown, and starts a new one. */
  open(options: Partial<SagasOptions> = {}): Promise<Sagas> {
    const random = (): number => 0.5;
    this.#programs += 1;
    const program = this.#programs;
    const clock: Clock = {
      now: () => this.clock.now(),
      monotonic: () => this.clock.monotonic(),
      setTimer: (delayMs, fire) =>
        this.clock.setTimer(delayMs, () => {
          if (program === this.#programs) fire();
        }),
    };
    // A journal supplied by the test is in the raw store, so the index must be too.
    const store = options.journal ? this.store : this.#storeOf(program);
    return this.until(openSagas({ clock, store, random, ...this.#defaults, ...options }));
  }

  /** Blocks the worker's writes and timers from now on. */
  kill(): void {
    this.#programs += 1;
  }

  /** Starts an additional, concurrent worker. */
  openBeside(options: Partial<SagasOptions>): Promise<Sagas> {
    const { clock } = this;
    this.#programs += 1;
    const random = (): number => this.#programs / 100;
    return this.until(openSagas({ clock, random, ...this.#defaults, ...options }));
  }

  /** A view of the store that blocks writes once its worker is killed. */
  #storeOf(program: number): KeyValueStore {
    const { store } = this;
    const close = async (): Promise<void> => {};
    return {
      maxKeyBytes: store.maxKeyBytes,
      maxValueBytes: store.maxValueBytes,
      get: (key) => store.get(key),
      range: (bounds) => store.range(bounds),
      write: (...args) =>
        program === this.#programs ? store.write(...args) : new Promise(() => {}),
      snapshot: () => store.snapshot(),
      status: () => store.status(),
      sync: () => store.sync(),
      close,
      [Symbol.asyncDispose]: close,
    };
  }

  /** Advances the clock until the promise settles. */
  async until<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = (): void => {
      isSettled = true;
    };
    promise.then(settle, settle);
    for (let turn = 0; !isSettled && turn < 2_000; turn += 1) {
      const leftMs = this.clock.nextDeadline - this.clock.monotonic();
      // Time advances only after pending promises have run.
      await this.clock.run(Number.isFinite(leftMs) && turn % 3 === 2 ? leftMs : 0);
    }
    if (!isSettled) throw new Error('the promise did not settle, however far the clock advanced');
    return promise;
  }
}

/** The error that a promise rejects with. */
export async function errorOf(promise: Promise<unknown>): Promise<Error & { code?: string }> {
  try {
    await promise;
  } catch (error) {
    return error as Error;
  }
  throw new Error('it did not reject');
}

/** The number in the idempotency keys of a run that starts before the fixture's clock has advanced. */
export const FIRST_KEY_ROUND: number = (Date.UTC(2030, 0) + 1) * 1_000;
