/** A program with sagas whose time is moved by hand, and which can be killed. */
import type { Clock } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import type { KeyValueStore } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { openSagas, type Sagas, type SagasOptions } from '../../src/index.ts';

export class Workplace {
  readonly clock: ManualClock = new ManualClock({ wallMs: Date.UTC(2030, 0) });
  /** Outlives the program. */
  readonly store: MemoryStore = new MemoryStore();
  readonly #defaults: SagasOptions;
  #programs = 0;

  constructor(defaults: SagasOptions) {
    this.#defaults = defaults;
  }

  /** Kills the program that was open before, without a word. */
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
    // A journal of the test's own lies in the store itself, and so does what belongs to it.
    const store = options.journal ? this.store : this.#storeOf(program);
    return this.until(openSagas({ clock, store, random, ...this.#defaults, ...options }));
  }

  /** Opens the sagas in one of several programs that live at the same time. */
  openBeside(options: Partial<SagasOptions>): Promise<Sagas> {
    const { clock } = this;
    this.#programs += 1;
    const random = (): number => this.#programs / 100;
    return this.until(openSagas({ clock, random, ...this.#defaults, ...options }));
  }

  /** What a killed program still wants to write is never written. */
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

  /** Lets time pass until the promise settles. */
  async until<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = (): void => {
      isSettled = true;
    };
    promise.then(settle, settle);
    for (let turn = 0; !isSettled && turn < 2_000; turn += 1) {
      const leftMs = this.clock.nextDeadline - this.clock.monotonic();
      // Promises come first, and time only moves when they have nothing left to do.
      await this.clock.run(Number.isFinite(leftMs) && turn % 3 === 2 ? leftMs : 0);
    }
    if (!isSettled) throw new Error('nothing settles this promise, however long one waits');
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
