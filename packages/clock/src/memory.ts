/**
 * A manually advanced clock, for testing code that takes a `Clock`.
 *
 * Invariants: readings change only in `advance` and `setWall`. During a timer's callback,
 * `monotonic()` equals its deadline exactly. Cost: O(log n) per timer.
 */
import { assertArgument, checkNames, got } from '@ds/internal';
import { type Clock, checkDelay, checkTimer, type Timer } from './clock.ts';
import { systemClock } from './system.ts';

/** Options of {@link ManualClock}. */
export interface ManualClockOptions {
  /** Initial wall-clock time, in ms since the Unix epoch. @default 0 */
  readonly wallMs?: number;
}

interface Pending extends Timer {
  readonly deadline: number;
  readonly order: number;
  readonly fire: () => void;
  cancelled: boolean;
}

/**
 * A clock that moves only when {@link ManualClock.advance} is called.
 *
 * @example
 * ```ts
 * const clock = new ManualClock();
 * clock.setTimer(60_000, () => console.log('a minute later'));
 * clock.advance(60_000);
 * ```
 */
export class ManualClock implements Clock {
  readonly #heap: Pending[] = [];
  #monotonicMs = 0;
  #wallMs = 0;
  #order = 0;
  #live = 0;
  #advancing = false;

  constructor(options: ManualClockOptions = {}) {
    checkNames('ManualClock', options, 'wallMs');
    this.setWall(options.wallMs ?? 0);
  }

  now(): number {
    return this.#wallMs;
  }

  monotonic(): number {
    return this.#monotonicMs;
  }

  /** Number of timers that have neither fired nor been cancelled. */
  get pendingTimers(): number {
    return this.#live;
  }

  /** Monotonic time of the next timer, or `Infinity` if there is none. */
  get nextDeadline(): number {
    this.#dropCancelled();
    return this.#heap[0]?.deadline ?? Number.POSITIVE_INFINITY;
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    const pending: Pending = {
      deadline: this.#monotonicMs + checkTimer(delayMs, fire),
      order: this.#order++,
      fire,
      cancelled: false,
      cancel: () => {
        if (!pending.cancelled) {
          pending.cancelled = true;
          this.#live -= 1;
        }
      },
    };
    this.#live += 1;
    push(this.#heap, pending);
    return pending;
  }

  /**
   * Advances both readings by `byMs` and fires the due timers in order, including timers set by
   * their callbacks. Microtasks do not run in between; use {@link run} for asynchronous code.
   * Errors from callbacks are rethrown after all due timers have fired.
   * @throws {RangeError} if `byMs` is negative or not finite
   */
  advance(byMs: number): void {
    if (this.#advancing) throw new Error('advance must not be called from inside a timer');
    const target = this.#monotonicMs + checkDelay(byMs);
    const errors: unknown[] = [];
    this.#advancing = true;
    while (this.nextDeadline <= target) {
      const due = pop(this.#heap);
      this.#moveTo(due.deadline);
      due.cancelled = true;
      this.#live -= 1;
      try {
        due.fire();
      } catch (error) {
        errors.push(error);
      }
    }
    this.#moveTo(target);
    this.#advancing = false;
    if (errors.length === 1) throw errors[0];
    if (errors.length > 1) throw new AggregateError(errors, `${errors.length} timers threw`);
  }

  /**
   * Like {@link advance}, but drains microtasks before, between and after the timers. Takes one
   * event-loop iteration per deadline.
   */
  async run(byMs: number): Promise<void> {
    const target = this.#monotonicMs + checkDelay(byMs);
    await hostTurn();
    while (this.nextDeadline <= target) {
      this.advance(Math.max(0, this.nextDeadline - this.#monotonicMs));
      await hostTurn();
    }
    this.advance(target - this.#monotonicMs);
    await hostTurn();
  }

  /** Sets the wall clock to `wallMs`. Timers and `monotonic` are unaffected. */
  setWall(wallMs: number): void {
    assertArgument(Number.isFinite(wallMs), `wallMs must be a finite number, ${got(wallMs)}`);
    this.#wallMs = wallMs;
  }

  #moveTo(monotonicMs: number): void {
    this.#wallMs += monotonicMs - this.#monotonicMs;
    this.#monotonicMs = monotonicMs;
  }

  #dropCancelled(): void {
    while (this.#heap[0]?.cancelled) pop(this.#heap);
  }
}

/** Resolves after the microtask queue has drained. */
function hostTurn(): Promise<void> {
  return new Promise((resolve) => {
    systemClock.setTimer(0, resolve);
  });
}

function before(a: Pending, b: Pending): boolean {
  return a.deadline < b.deadline || (a.deadline === b.deadline && a.order < b.order);
}

function push(heap: Pending[], item: Pending): void {
  let at = heap.length;
  while (at > 0) {
    const parent = (at - 1) >> 1;
    if (before(heap[parent]!, item)) break;
    heap[at] = heap[parent]!;
    at = parent;
  }
  heap[at] = item;
}

function pop(heap: Pending[]): Pending {
  const top = heap[0]!;
  const last = heap.pop()!;
  if (heap.length === 0) return top;
  let at = 0;
  for (;;) {
    let child = 2 * at + 1;
    if (child >= heap.length) break;
    if (child + 1 < heap.length && before(heap[child + 1]!, heap[child]!)) child += 1;
    if (before(last, heap[child]!)) break;
    heap[at] = heap[child]!;
    at = child;
  }
  heap[at] = last;
  return top;
}
