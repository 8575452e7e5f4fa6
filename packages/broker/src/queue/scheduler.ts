/**
 * Fires schedules. A schedule is a stored job template whose state holds its next occurrence.
 *
 * Invariant: an occurrence adds at most one job, because the append that adds the job also moves
 * the schedule past it, and only one process can append at a version. The one exception is a
 * schedule that a wrong clock has moved into the future; see `#noteStep`.
 */
import { Cron } from 'croner';
import type { Backlog, Instant } from './backlog.ts';
import { BATCH_SIZE, type Decision } from './job-transitions.ts';
import type { QueueLog } from './log.ts';
import { type Recurrence, type Submission, sizeOf } from './records.ts';

/** Returns the first occurrence after a time, or undefined if there is none. */
type Next = (afterMs: number) => number | undefined;

/** A wall clock that is further ahead of the journal's is not trusted. */
export const MAX_SKEW_MS = 60_000;
const CALIBRATION_MS = 600_000;
/** Bounds the time that one decision spends on evaluating expressions. */
const MAX_FIRINGS = 32;

/**
 * Ends a step such as '1/1' in the day of the week at 7, which is Sunday, as the `cron-parser`
 * package of BullMQ and pg-boss does. `croner` would end it at Saturday.
 */
function withWeekdayEnds(cron: string): string {
  const fields = cron.trim().split(/\s+/);
  const weekdayAt = fields.length === 5 ? 4 : 5;
  const withEnds = (field: string): string => field.replace(/(^\+?|,)(\w+)\//g, '$1$2-7/');
  return fields.map((field, at) => (at === weekdayAt ? withEnds(field) : field)).join(' ');
}

/**
 * @param originMs an occurrence, or the creation time, from which intervals are counted
 * @throws any error of the parser, for an invalid expression or time zone
 */
export function occurrences(
  { cron, timeZone = 'UTC', everyMs = 1 }: Recurrence,
  originMs: number,
): Next {
  if (cron === undefined) {
    return (afterMs) => originMs + (Math.floor((afterMs - originMs) / everyMs) + 1) * everyMs;
  }
  // By default, a list such as '30 2,14 * * *' would skip or repeat a run when clocks change.
  // `sloppyRanges` accepts a start without an end, as in '0/15'.
  const parsed = new Cron(withWeekdayEnds(cron), {
    timezone: timeZone,
    fixedTimeRule: 'no-wildcard',
    sloppyRanges: true,
  });
  return (afterMs) => {
    const atMs = parsed.nextRun(new Date(afterMs))?.getTime();
    if (atMs === undefined || atMs > afterMs) return atMs;
    throw new RangeError(`'${cron}' in ${timeZone} does not advance after ${afterMs}`);
  };
}

/**
 * Returns the last occurrence at or before `nowMs`, given that `dueAt` is an occurrence. Uses
 * binary search, because millions of occurrences may have been missed.
 */
function latest(next: Next, dueAt: number, nowMs: number): number {
  let [found, highMs] = [dueAt, nowMs];
  while ((next(found) ?? Number.POSITIVE_INFINITY) <= nowMs) {
    const middleMs = Math.floor((found + highMs) / 2);
    const atMs = next(middleMs) ?? Number.POSITIVE_INFINITY;
    if (atMs <= nowMs) found = atMs;
    else if (middleMs > found) highMs = middleMs;
    else break;
  }
  return found;
}

export class Scheduler {
  readonly #log: QueueLog;
  readonly #report: (error: unknown) => void;
  /** Schedules that this process cannot evaluate, as with a time zone that it does not know. */
  readonly #broken = new Set<number>();
  /** The last comparison of the wall clock with the journal's. */
  #calibration: { readonly at: Instant; readonly aheadMs: number } | undefined;
  /** The time minus the monotonic time, at the last look at the clock. */
  #offsetMs: number | undefined;
  /** By sequence: the position of a schedule when the clock was set back, and when to check it. */
  readonly #suspects = new Map<number, { readonly rank: number; readonly checkMs: number }>();

  constructor(log: QueueLog, report: (error: unknown) => void) {
    this.#log = log;
    this.#report = report;
  }

  /** The wall-clock time, or the journal's if this process is known to be ahead. */
  timeAt(now: Instant): number {
    return now.wallMs - (this.#isCalibrated(now) ? this.#calibration!.aheadMs : 0);
  }

  /** The time until the next occurrence of any schedule. */
  dueInMs(now: Instant): number {
    const [first] = this.#upcoming(this.#log.backlog, 1);
    return first ? first.rank - this.timeAt(now) : Number.POSITIVE_INFINITY;
  }

  /**
   * A schedule, or the removal of a completed job, that seems long overdue may only show that this
   * process's clock is wrong.
   */
  needsCalibration(now: Instant): boolean {
    if (this.#isCalibrated(now)) return false;
    const { completed } = this.#log.backlog;
    const isRemovalLate =
      completed.size > 0 && completed.first(1)[0]!.rank < now.wallMs - MAX_SKEW_MS;
    return isRemovalLate || this.dueInMs(now) < -MAX_SKEW_MS;
  }

  /**
   * Learns the journal's time, by appending a record and reading its timestamp. Without this check,
   * one process whose clock is a year ahead would move every schedule a year ahead, for all
   * processes.
   */
  async calibrate(): Promise<void> {
    const log = this.#log;
    const at = log.now();
    if (this.#isCalibrated(at)) return;
    await log.requestTurn();
    const record = await log.record({ stream: log.inbox, reverse: true });
    const aheadMs = at.wallMs - (record?.recordedAt ?? at.wallMs);
    this.#calibration = { at, aheadMs: aheadMs > MAX_SKEW_MS ? aheadMs : 0 };
  }

  /** Adds the jobs of the occurrences that are due. */
  fire(decision: Decision, now: Instant): void {
    const { backlog } = this.#log;
    if (backlog.scheduled.size === 0 || this.needsCalibration(now)) return;
    this.#noteStep(now);
    this.#rewind(decision, now);
    const nowMs = this.timeAt(now);
    let firings = 0;
    const fits = (job: Submission): boolean =>
      firings < MAX_FIRINGS &&
      (decision.addedSize === 0 || decision.addedSize + sizeOf(job) <= BATCH_SIZE);
    for (const { rank, sequence } of this.#upcoming(backlog, MAX_FIRINGS)) {
      if (rank > nowMs) return;
      if (decision.isChanged(sequence)) continue;
      const { schedule, ...template } = backlog.entry(sequence).job;
      if (!fits(template)) return;
      try {
        const next = occurrences(schedule!, rank);
        let dueAt: number | undefined =
          schedule!.whenMissed === 'all' ? rank : latest(next, rank, nowMs);
        while (dueAt !== undefined && dueAt <= nowMs && fits(template)) {
          const scheduledAt = dueAt;
          dueAt = next(scheduledAt);
          const id = `${template.id}@${scheduledAt}`;
          decision.add({ ...template, id, scheduledAt, addedAt: now.wallMs });
          decision.advance(sequence, dueAt);
          firings += 1;
        }
      } catch (cause) {
        this.#markBroken(sequence, cause);
      }
    }
  }

  /**
   * A clock that was set back was either ahead, and has left the schedules in the future, or is now
   * behind. In the second case, the workers with a correct clock keep firing them. So a schedule is
   * rewound only if it has not moved a minute after it was due by the former clock.
   */
  #noteStep(now: Instant): void {
    const formerMs = this.#offsetMs;
    this.#offsetMs = this.timeAt(now) - now.monotonicMs;
    if (formerMs === undefined || formerMs - this.#offsetMs <= MAX_SKEW_MS) return;
    const { backlog } = this.#log;
    for (const { rank, sequence } of this.#upcoming(backlog, backlog.scheduled.size)) {
      const checkMs = Math.max(now.monotonicMs, rank - formerMs) + MAX_SKEW_MS;
      this.#suspects.set(sequence, { rank, checkMs });
    }
  }

  /** A suspect stays until its schedule has moved, because this decision may fail to commit. */
  #rewind(decision: Decision, now: Instant): void {
    if (![...this.#suspects.values()].some(({ checkMs }) => checkMs <= now.monotonicMs)) return;
    const { backlog } = this.#log;
    const all = this.#upcoming(backlog, backlog.scheduled.size);
    const ranks = new Map(all.map(({ sequence, rank }) => [sequence, rank]));
    const nowMs = this.timeAt(now);
    for (const [sequence, { rank, checkMs }] of this.#suspects) {
      if (checkMs > now.monotonicMs || decision.isChanged(sequence)) continue;
      if (ranks.get(sequence) !== rank) {
        this.#suspects.delete(sequence);
        continue;
      }
      try {
        const next = occurrences(backlog.entry(sequence).job.schedule!, rank);
        const isStranded = (next(nowMs + MAX_SKEW_MS) ?? rank) < rank;
        if (isStranded) decision.advance(sequence, next(nowMs));
        else this.#suspects.delete(sequence);
      } catch (cause) {
        this.#markBroken(sequence, cause);
      }
    }
  }

  #markBroken(sequence: number, cause: unknown): void {
    const { schedule } = this.#log.backlog.entry(sequence).job;
    this.#broken.add(sequence);
    const message = `this process cannot evaluate schedule '${schedule?.name}'; update its time zone data, or replace the schedule`;
    this.#report(new RangeError(message, { cause }));
  }

  #upcoming({ scheduled }: Backlog, count: number): { rank: number; sequence: number }[] {
    if (scheduled.size === 0) return [];
    const all = scheduled.first(count + this.#broken.size);
    return all.filter(({ sequence }) => !this.#broken.has(sequence));
  }

  /** A step of the wall clock ends a calibration. */
  #isCalibrated({ wallMs, monotonicMs }: Instant): boolean {
    const at = this.#calibration?.at;
    if (!at || monotonicMs > at.monotonicMs + CALIBRATION_MS) return false;
    return Math.abs(wallMs - at.wallMs - (monotonicMs - at.monotonicMs)) < MAX_SKEW_MS;
  }
}
