/**
 * Who waits for a place, and who no longer does: the more important first, and nobody for long once
 * the line does not get empty any more.
 *
 * A line that is empty now and then only evens out bursts, so one may wait in it for `patienceMs`.
 * One that has not been empty for so long stands: waiting in it makes everything late and nothing
 * quicker. Then one waits for `targetMs` only, and the newest go first, since their callers are
 * still there. The less important do not delay the others, so whether a line stands is judged for
 * each priority by those who are at least as important. Pure: time comes with each call.
 *
 * Source: Nichols and Jacobson, "Controlling queue delay", ACM Queue 2012, in the form of Maurer,
 * "Fail at scale", ACM Queue 2015.
 */
export type Priority = 'high' | 'normal' | 'low';

const ORDER: readonly Priority[] = ['high', 'normal', 'low'];

export interface LineOptions {
  readonly maxWaiting: number;
  readonly targetMs: number;
  readonly patienceMs: number;
}

interface Place<Who> {
  readonly who: Who;
  readonly sinceMs: number;
}

export class WaitingLine<Who> {
  readonly #options: LineOptions;
  /** By priority; in each the oldest first. */
  readonly #lines: readonly Place<Who>[][] = ORDER.map(() => []);
  /** By priority: when nobody of that importance, or of more, was waiting. */
  readonly #emptyAtMs: number[] = ORDER.map(() => Number.NEGATIVE_INFINITY);

  constructor(options: LineOptions) {
    this.#options = options;
  }

  get length(): number {
    return this.#lines.reduce((sum, line) => sum + line.length, 0);
  }

  /** @returns who has to leave for it, maybe `who` itself: the oldest of the least important */
  join(who: Who, priority: Priority, nowMs: number): Who | undefined {
    const place = ORDER.indexOf(priority);
    for (let least = place; least < ORDER.length; least += 1) {
      const isEmpty = this.#lines.slice(0, least + 1).every((line) => line.length === 0);
      if (isEmpty) this.#emptyAtMs[least] = nowMs;
    }
    this.#lines[place]!.push({ who, sinceMs: nowMs });
    if (this.length <= this.#options.maxWaiting) return undefined;
    return this.#lines.findLast((line) => line.length > 0)!.shift()!.who;
  }

  leave(who: Who): void {
    for (const line of this.#lines) {
      const place = line.findIndex((each) => each.who === who);
      if (place !== -1) line.splice(place, 1);
    }
  }

  /** Whose turn it is. */
  next(nowMs: number): Who | undefined {
    const priority = this.#lines.findIndex((line) => line.length > 0);
    const line = this.#lines[priority];
    return (this.#isStanding(priority, nowMs) ? line?.pop() : line?.shift())?.who;
  }

  /** Takes out those who have waited for too long. */
  expired(nowMs: number): Who[] {
    return this.#lines.flatMap((line, priority) => {
      const longestMs = this.#longestMs(priority, nowMs);
      const first = line.findIndex(({ sinceMs }) => nowMs - sinceMs < longestMs);
      return line.splice(0, first === -1 ? line.length : first).map(({ who }) => who);
    });
  }

  /** When somebody will have waited for too long; Infinity when nobody waits. */
  expiresAtMs(nowMs: number): number {
    const times = this.#lines.map(([oldest], priority) => {
      if (!oldest) return Infinity;
      const { sinceMs } = oldest;
      const standsAtMs = this.#emptyAtMs[priority]! + this.#options.patienceMs;
      const endsAtMs = sinceMs + this.#longestMs(priority, nowMs);
      // Patience may end earlier: at the moment from which the line counts as standing.
      return standsAtMs > nowMs ? Math.min(endsAtMs, Math.max(standsAtMs, sinceMs)) : endsAtMs;
    });
    return Math.min(...times);
  }

  #longestMs(priority: number, nowMs: number): number {
    const { targetMs, patienceMs } = this.#options;
    return this.#isStanding(priority, nowMs) ? targetMs : patienceMs;
  }

  #isStanding(priority: number, nowMs: number): boolean {
    return nowMs - this.#emptyAtMs[priority]! >= this.#options.patienceMs;
  }
}
