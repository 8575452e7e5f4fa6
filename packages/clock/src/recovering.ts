/**
 * The system clock of one long-lived object, such as a Raft node, that survives the loss of timers.
 *
 * A periodic loop sets its next timer in the callback of the previous one, so one lost timer would
 * stop it forever. workerd drops a request's timers when the request ends, and a test drops its fake
 * timers when it restores the real ones. On those hosts this clock keeps a list of its timers, and
 * checks it whenever the object reads the time or sets a timer:
 *
 * 1. If the host's timers were replaced, every timer is set again on the new ones.
 * 2. A timer that is overdue is set again.
 * 3. On workerd, the current request also gets a watchdog, which repeats the check when the next
 *    timer is overdue. The request may be waiting for that timer, and make no further call.
 *
 * The original timer is kept, because it may only be late. The first of the two to fire counts.
 *
 * Each object has a clock of its own so that only objects in use recover. A shared list would revive
 * every object that an earlier request or test has left open, and keep it in memory.
 *
 * `SharedTimer` of `@ds/internal` solves the same problem for a single timer on any clock. It serves
 * where this clock cannot: on a clock that the caller supplies, and in bundles too small for this file.
 *
 * Cost on other hosts: three comparisons per timer, and one per clock reading.
 */
import { isWorkerd } from '@ds/internal';
import { type Clock, checkTimer, type Timer } from './clock.ts';
import { systemClock, timerHost } from './system.ts';

/** Limits the rate of backups while the event loop is merely busy. */
const OVERDUE_MS = 20;

/** The timers that the program started with. */
const initialHost = /* @__PURE__ */ timerHost();

/** Returns the default clock for an object with periodic work. */
export function recoveringClock(): Clock {
  const isRequestScoped = isWorkerd();
  let watched: WatchedTimers | undefined;
  return {
    now() {
      watched?.check();
      return systemClock.now();
    },
    monotonic() {
      watched?.check();
      return systemClock.monotonic();
    },
    setTimer(delayMs, fire) {
      watched?.check();
      const host = timerHost();
      // The fake timers of Jest, Vitest and Sinon have a `clock`, and may precede this module.
      const isReliable = !isRequestScoped && host === initialHost && !('clock' in host);
      if (isReliable) return systemClock.setTimer(delayMs, fire);
      watched ??= new WatchedTimers(isRequestScoped);
      return watched.add(checkTimer(delayMs, fire), fire);
    },
  };
}

interface Watched {
  readonly delayMs: number;
  readonly fire: () => void;
  readonly original: Timer;
  backup: Timer | undefined;
  dueMs: number;
}

class WatchedTimers {
  readonly #isRequestScoped: boolean;
  readonly #pending = new Set<Watched>();
  #host = timerHost();
  /** No pending timer is due before this. */
  #earliestMs = Number.POSITIVE_INFINITY;
  #watchdog: Timer | undefined;
  #isWatchdogQueued = false;

  constructor(isRequestScoped: boolean) {
    this.#isRequestScoped = isRequestScoped;
  }

  add(delayMs: number, callback: () => void): Timer {
    const end = (): boolean => {
      // Cancelling is not enough: a request cannot cancel the timers of another.
      if (!this.#pending.delete(timer)) return false;
      timer.original.cancel();
      timer.backup?.cancel();
      if (this.#pending.size === 0) this.#watchdog?.cancel();
      return true;
    };
    const fire = (): void => {
      if (end()) callback();
    };
    const dueMs = systemClock.monotonic() + delayMs;
    const original = systemClock.setTimer(delayMs, fire);
    const timer: Watched = { delayMs, fire, original, backup: undefined, dueMs };
    this.#pending.add(timer);
    this.#earliestMs = Math.min(this.#earliestMs, dueMs);
    return { cancel: () => void end() };
  }

  readonly check = (): void => {
    const isReplaced = this.#host !== timerHost();
    this.#host = timerHost();
    if (this.#pending.size === 0) return;
    const nowMs = systemClock.monotonic();
    if (isReplaced || nowMs >= this.#earliestMs + OVERDUE_MS) this.#recover(nowMs, isReplaced);
    if (this.#isRequestScoped) this.#queueWatchdog();
  };

  #recover(nowMs: number, isReplaced: boolean): void {
    const all = [...this.#pending];
    const lost = isReplaced ? all : all.filter(({ dueMs }) => dueMs <= nowMs);
    for (const timer of lost.sort((a, b) => a.dueMs - b.dueMs)) {
      // Fake time has another origin than real time, so the difference may be anything.
      const leftMs = Math.min(Math.max(0, timer.dueMs - nowMs), timer.delayMs);
      timer.dueMs = nowMs + leftMs;
      timer.backup?.cancel();
      timer.backup = systemClock.setTimer(leftMs, timer.fire);
    }
    this.#earliestMs = all.reduce((least, { dueMs }) => Math.min(least, dueMs), Infinity);
  }

  /** Sets one watchdog for all the calls of the current task. */
  #queueWatchdog(): void {
    if (this.#isWatchdogQueued) return;
    this.#isWatchdogQueued = true;
    void Promise.resolve().then(() => {
      this.#isWatchdogQueued = false;
      // This leaves the watchdog of another request running, as that request needs.
      this.#watchdog?.cancel();
      if (this.#pending.size === 0) return;
      const leftMs = this.#earliestMs + OVERDUE_MS - systemClock.monotonic();
      this.#watchdog = systemClock.setTimer(Math.max(1, leftMs), this.check);
    });
  }
}
