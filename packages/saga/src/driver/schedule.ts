/**
 * Starts a saga again and again. Each start has its time in its id, so it happens once, whatever
 * happens to the program, and nothing has to be remembered but when the schedule began.
 */
import type { Clock, Timer } from '@ds/clock';
import { MAX_TIMER_MS, RETRY_MS } from './constants.ts';

/** The first time after `afterMs`, by the wall clock; null when there is none. */
export type NextTime = (afterMs: number) => number | Date | null | undefined;

export interface ScheduleOptions {
  readonly clock: Clock;
  readonly next: NextTime;
  /** When the schedule began: no time before it counts. */
  readonly sinceMs: number;
  readonly start: (atMs: number) => Promise<void>;
  readonly onError: (error: unknown) => void;
}

/** How far back to look first for a time that was missed: there may be one each second. */
const WINDOWS_MS = [60_000, 3_600_000, 86_400_000, Number.POSITIVE_INFINITY];

export class Schedule {
  readonly #options: ScheduleOptions;
  #afterMs: number;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: ScheduleOptions) {
    this.#options = options;
    this.#afterMs = options.sinceMs;
  }

  /** @throws what `next` throws, or a TypeError when it does not give the first later time */
  begin(): void {
    const { next, sinceMs } = this.#options;
    const firstMs = timeAfter(next, sinceMs);
    // With times that depend on the question, each program would have its own, and its own ids.
    if (firstMs !== undefined && timeAfter(next, Math.max(sinceMs, firstMs - 1)) !== firstMs) {
      throw new TypeError(
        'schedule: next has to give the same times whenever it is asked; for each hour ' +
          '(ms) => (Math.floor(ms / 3_600_000) + 1) * 3_600_000, and not (ms) => ms + 3_600_000',
      );
    }
    this.#tick();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #tick(): void {
    const { clock, next } = this.#options;
    const { missedMs, nextMs } = around(next, this.#afterMs, clock.now());
    if (missedMs !== undefined) void this.#start(missedMs);
    else if (nextMs !== undefined) this.#wait(nextMs - clock.now());
  }

  async #start(atMs: number): Promise<void> {
    const { start, onError: onTrouble } = this.#options;
    try {
      await start(atMs);
      this.#afterMs = atMs;
      if (!this.#isStopped) this.#tick();
    } catch (error) {
      onTrouble(error);
      this.#wait(RETRY_MS);
    }
  }

  #wait(delayMs: number): void {
    if (this.#isStopped) return;
    // A whole one: what is left of a millisecond may be too short for a timer to notice.
    const waitMs = Math.min(MAX_TIMER_MS, Math.max(0, Math.ceil(delayMs)));
    this.#timer = this.#options.clock.setTimer(waitMs, () => {
      try {
        this.#tick();
      } catch (error) {
        this.#options.onError(error);
        this.#wait(RETRY_MS);
      }
    });
  }
}

/** Of the times after `afterMs` the last one that is over, and the first that is still to come. */
function around(
  next: NextTime,
  afterMs: number,
  nowMs: number,
): { readonly missedMs: number | undefined; readonly nextMs: number | undefined } {
  for (const windowMs of WINDOWS_MS) {
    const fromMs = Math.max(afterMs, nowMs - windowMs);
    let missedMs: number | undefined;
    let nextMs = timeAfter(next, fromMs);
    while (nextMs !== undefined && nextMs <= nowMs) {
      missedMs = nextMs;
      nextMs = timeAfter(next, nextMs);
    }
    if (missedMs !== undefined || fromMs === afterMs) return { missedMs, nextMs };
  }
  throw new Error('the last window has no end');
}

function timeAfter(next: NextTime, afterMs: number): number | undefined {
  const given = next(afterMs) ?? undefined;
  const timeMs = given instanceof Date ? given.getTime() : given;
  if (timeMs === undefined || timeMs > afterMs) return timeMs;
  throw new TypeError(`schedule: next has to give a time after ${afterMs}, in ms, got ${timeMs}`);
}
