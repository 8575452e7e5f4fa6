/**
 * Orders the contending `update` calls of one key in this process, so that n of them cost at most 2n
 * attempts instead of about n²/2.
 *
 * A key has a queue from its first failed compare-and-set until no call is left. Meanwhile only the
 * call at the head makes attempts, and new calls join the tail. An uncontended key costs nothing.
 *
 * The queue is advisory: the compare-and-set alone keeps updates atomic. So if the head stalls, for
 * example because its `change` waits for another update of the key, the queue is dissolved and its
 * calls compete. The same happens if the store fails, so that they do not time out one by one.
 */
import type { Clock, Timer } from '@ds/clock';
import { byteString, offAbort, onAbort } from '@ds/internal';
import { toBytes } from './bytes.ts';
import type { Guarantees, Input } from './kv.ts';

/** The head has stalled after this long, plus `STALL_ATTEMPTS` of the longest attempt that failed. */
const STALL_MS = 1000;
const STALL_ATTEMPTS = 4;

/** Receives whether the waiter is now the head. */
type Waiter = (isHead: boolean) => void;
type Queues = Map<string, UpdateQueue>;

/** A store and its views share their `guarantees`. Calls with different clocks share no timer. */
const queuesByStore = /* @__PURE__ */ new WeakMap<Guarantees, WeakMap<Clock, Queues>>();

const nameOf = (key: Input): string => byteString(toBytes('the key', key));

export class UpdateQueue {
  readonly #clock: Clock;
  readonly #unregister: () => void;
  readonly #waiters = new Set<Waiter>();
  #stallMs = STALL_MS;
  #stallTimer: Timer | undefined;
  #isDissolved = false;

  private constructor(clock: Clock, unregister: () => void) {
    this.#clock = clock;
    this.#unregister = unregister;
  }

  static find(store: Guarantees, clock: Clock, key: Input): UpdateQueue | undefined {
    const queues = queuesByStore.get(store)?.get(clock);
    return queues?.size ? queues.get(nameOf(key)) : undefined;
  }

  /** Creates the queue of a key that has none. The caller is its head. */
  static create(store: Guarantees, clock: Clock, key: Input): UpdateQueue {
    const byClock = queuesByStore.get(store) ?? new WeakMap<Clock, Queues>();
    const queues: Queues = byClock.get(clock) ?? new Map();
    const name = nameOf(key);
    const queue = new UpdateQueue(clock, () => queues.delete(name));
    queuesByStore.set(store, byClock.set(clock, queues.set(name, queue)));
    return queue;
  }

  get isDissolved(): boolean {
    return this.#isDissolved;
  }

  /** Resolves to true at the head, and to false after `limitMs` or if the queue is dissolved. */
  wait(limitMs: number, signal: AbortSignal | undefined): Promise<boolean> {
    signal?.throwIfAborted();
    return new Promise((resolve, reject) => {
      const leave = (): void => {
        this.#waiters.delete(waiter);
        limit?.cancel();
        if (signal) offAbort(signal, abort);
        if (this.#waiters.size === 0) this.#restartStallTimer();
      };
      const abort = (): void => {
        leave();
        reject(signal!.reason);
      };
      const waiter: Waiter = (isHead) => {
        leave();
        resolve(isHead);
      };
      const limit = Number.isFinite(limitMs)
        ? this.#clock.setTimer(Math.max(limitMs, 0), () => waiter(false))
        : undefined;
      if (signal) onAbort(signal, abort);
      if (this.#waiters.add(waiter).size === 1) this.#restartStallTimer();
    });
  }

  /** Gives the head time for an attempt, of which one has taken `durationMs`. */
  expectAttempt(durationMs: number): void {
    this.#stallMs = Math.max(this.#stallMs, STALL_MS + STALL_ATTEMPTS * durationMs);
    this.#restartStallTimer();
  }

  /** The head has finished. */
  advance(): void {
    const [next] = this.#waiters;
    if (next) next(true);
    else this.dissolve();
    this.#restartStallTimer();
  }

  dissolve(): void {
    if (this.#isDissolved) return;
    this.#isDissolved = true;
    this.#unregister();
    for (const waiter of this.#waiters) waiter(false);
  }

  #restartStallTimer(): void {
    this.#stallTimer?.cancel();
    this.#stallTimer =
      this.#waiters.size > 0
        ? this.#clock.setTimer(this.#stallMs, () => this.dissolve())
        : undefined;
  }
}
