/**
 * Priority wait queue with controlled delay (CoDel) and adaptive LIFO.
 *
 * A queue that empties regularly only absorbs bursts, so entries may wait for `maxWaitMs`. A queue
 * that has not been empty for that long is a *standing queue*, which adds latency but no
 * throughput. Entries then wait only for `targetMs`, and the newest are served first because their
 * callers are most likely still waiting. Lower priorities do not delay higher ones, so each
 * priority's queue counts as standing based only on entries of at least that priority. Pure: each
 * call passes the time.
 *
 * Sources: Nichols and Jacobson, "Controlling queue delay", ACM Queue 2012, as adapted in Maurer,
 * "Fail at scale", ACM Queue 2015.
 */
import { type Link, LinkedQueue } from '@ds/internal';

/** The rank of a call under overload: `'low'` is shed first. */
export type Priority = 'high' | 'normal' | 'low';

const ORDER: readonly Priority[] = ['high', 'normal', 'low'];

export interface WaitQueueOptions {
  readonly maxWaiting: number;
  readonly targetMs: number;
  readonly maxWaitMs: number;
}

interface Entry<Waiter> {
  readonly waiter: Waiter;
  readonly sinceMs: number;
}

export class PriorityWaitQueue<Waiter> {
  readonly #options: WaitQueueOptions;
  /** One queue per priority, oldest entry first. */
  readonly #queues: readonly LinkedQueue<Entry<Waiter>>[] = ORDER.map(() => new LinkedQueue());
  readonly #links = new Map<Waiter, readonly [LinkedQueue<Entry<Waiter>>, Link<Entry<Waiter>>]>();
  /**
   * For each priority, the last time at which no entry of that or a higher priority was waiting.
   */
  readonly #emptyAtMs: number[] = ORDER.map(() => Number.NEGATIVE_INFINITY);

  constructor(options: WaitQueueOptions) {
    this.#options = options;
  }

  get length(): number {
    return this.#links.size;
  }

  /**
   * @returns on overflow, the evicted waiter: the oldest of the lowest priority, possibly this one
   */
  join(waiter: Waiter, priority: Priority, nowMs: number): Waiter | undefined {
    const place = ORDER.indexOf(priority);
    for (let least = place; least < ORDER.length; least += 1) {
      const isEmpty = this.#queues.slice(0, least + 1).every((line) => line.length === 0);
      if (isEmpty) this.#emptyAtMs[least] = nowMs;
    }
    const queue = this.#queues[place]!;
    this.#links.set(waiter, [queue, queue.push({ waiter, sinceMs: nowMs })]);
    if (this.length <= this.#options.maxWaiting) return undefined;
    return this.#dequeued(this.#queues.findLast((line) => line.length > 0)!.shift()!);
  }

  leave(waiter: Waiter): void {
    const [queue, link] = this.#links.get(waiter) ?? [];
    if (queue && link) this.#dequeued(queue.remove(link));
  }

  /** Dequeues the next waiter to serve. */
  next(nowMs: number): Waiter | undefined {
    const priority = this.#queues.findIndex((line) => line.length > 0);
    const line = this.#queues[priority];
    return line && this.#dequeued(this.#isStanding(priority, nowMs) ? line.pop()! : line.shift()!);
  }

  /** Removes and returns the waiters that have timed out. */
  expired(nowMs: number): Waiter[] {
    return this.#queues.flatMap((line, priority) => {
      const longestMs = this.#longestMs(priority, nowMs);
      const expired: Waiter[] = [];
      while (line.first && nowMs - line.first.sinceMs >= longestMs) {
        expired.push(this.#dequeued(line.shift()!));
      }
      return expired;
    });
  }

  /** The time of the next timeout, or `Infinity` if the queue is empty. */
  expiresAtMs(nowMs: number): number {
    const times = this.#queues.map(({ first: oldest }, priority) => {
      if (!oldest) return Infinity;
      const { sinceMs } = oldest;
      const standsAtMs = this.#emptyAtMs[priority]! + this.#options.maxWaitMs;
      const endsAtMs = sinceMs + this.#longestMs(priority, nowMs);
      // The timeout shortens when the queue becomes standing, so check again at that time.
      return standsAtMs > nowMs ? Math.min(endsAtMs, Math.max(standsAtMs, sinceMs)) : endsAtMs;
    });
    return Math.min(...times);
  }

  #dequeued({ waiter }: Entry<Waiter>): Waiter {
    this.#links.delete(waiter);
    return waiter;
  }

  #longestMs(priority: number, nowMs: number): number {
    const { targetMs, maxWaitMs } = this.#options;
    return this.#isStanding(priority, nowMs) ? targetMs : maxWaitMs;
  }

  #isStanding(priority: number, nowMs: number): boolean {
    return nowMs - this.#emptyAtMs[priority]! >= this.#options.maxWaitMs;
  }
}
