/**
 * Runs a server's long computations without blocking its event loop.
 *
 * All jobs share one budget of time. When it is used up they wait for a timer, so that sockets and other
 * timers get their turn, however many jobs there are. The job that used it up goes to the back of the
 * line, so a room that takes minutes delays the others by one slice at a time.
 */
import type { Clock } from '@ds/clock';
import type { Cooperative } from '../document/history/cooperative-scheduling.ts';

const SLICE_MS = 4;

interface Job {
  readonly steps: Cooperative<unknown>;
  readonly isCancelled: () => boolean;
  resolve(): void;
  reject(error: unknown): void;
}

export class TimeSlicer {
  readonly #clock: Pick<Clock, 'monotonic' | 'setTimer'>;
  /** While it has jobs, a microtask or a timer is due to serve them. */
  readonly #line: Job[] = [];
  /** The time that jobs have taken since the last timer. */
  #spentMs = 0;

  constructor(clock: Pick<Clock, 'monotonic' | 'setTimer'>) {
    this.#clock = clock;
  }

  /** Runs `steps` to their end, or until `isCancelled`. The first runs after the caller has returned. */
  run(steps: Cooperative<unknown>, isCancelled: () => boolean): Promise<void> {
    return new Promise((resolve, reject) => {
      const isFirst = this.#line.push({ steps, isCancelled, resolve, reject }) === 1;
      if (isFirst) void Promise.resolve().then(() => this.#serve());
    });
  }

  #serve(): void {
    const line = this.#line;
    while (line.length > 0 && this.#spentMs < SLICE_MS) {
      const job = line[0] as Job;
      try {
        if (job.isCancelled() || this.#advance(job)) job.resolve();
        else line.push(job);
      } catch (error) {
        job.reject(error);
      }
      line.shift();
    }

    if (line.length === 0) return;
    this.#clock.setTimer(0, () => {
      this.#spentMs = 0;
      this.#serve();
    });
  }

  /** Runs a job for the rest of the budget. Returns whether it has finished. */
  #advance({ steps }: Job): boolean {
    const startMs = this.#clock.monotonic() - this.#spentMs;
    for (;;) {
      const { done = false } = steps.next();
      this.#spentMs = this.#clock.monotonic() - startMs;
      if (done || this.#spentMs >= SLICE_MS) return done;
    }
  }
}
