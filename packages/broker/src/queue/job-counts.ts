/**
 * The *tally*: the number of jobs in each state. If the backlog is large, each log record carries
 * one, so that `counts` can read it instead of replaying the log.
 *
 * A job's delay ends without a record, so a tally is valid only until `nextDueAt`. A job that is
 * blocked by an earlier one with its key counts as waiting even if it has a delay, and only the
 * whole backlog can tell which jobs those are. While such a job may exist, records have no tally.
 */
import type { Backlog, Place } from './backlog.ts';
import { dueAtOf, type JobState, type Submission, type Tally } from './records.ts';

type Count = Exclude<keyof Tally, 'nextDueAt' | 'isNoneBlocked'>;

const COUNT_OF: Readonly<Record<Place, Count | undefined>> = {
  ready: 'waiting',
  suspects: 'waiting',
  blocked: 'waiting',
  delayed: 'delayed',
  leased: 'leased',
  dead: 'dead',
  completed: 'completed',
  scheduled: undefined,
};

/**
 * Returns a copy of the counts by state. For an excerpt of the backlog, they come from the last log
 * record, and are undefined if that has none or a delay has ended since.
 */
export function tallyOf(backlog: Backlog, wallMs: number): Tally | undefined {
  if (backlog.isExcerpt) {
    const { tally } = backlog;
    return tally && wallMs < (tally.nextDueAt ?? Infinity) ? { ...tally } : undefined;
  }
  const { ready, suspects, blocked, delayed, leased, dead, completed } = backlog;
  return {
    waiting: ready.size + suspects.size + blocked.size,
    delayed: delayed.size,
    leased: leased.size,
    dead: dead.size,
    completed: completed.size,
    nextDueAt: delayed.first(1)[0]?.rank,
    isNoneBlocked: blocked.size === 0 || undefined,
  };
}

export function countOut(tally: Tally, place: Place): void {
  const count = COUNT_OF[place];
  // The process that wrote the tally may have counted this job as waiting where we see it as
  // delayed, or the reverse, because its clock differs. Never let a count go below zero.
  if (count === 'delayed' && tally.delayed === 0) tally.waiting -= 1;
  else if (count === 'waiting' && tally.waiting === 0) tally.delayed -= 1;
  else if (count) tally[count] -= 1;
}

export function countIn(tally: Tally, job: Submission, state: JobState, wallMs: number): void {
  if (job.schedule) return;
  const dueAt = dueAtOf(job, state) ?? 0;
  if (state.keepUntil !== undefined) tally.completed += 1;
  else if (state.error !== undefined) tally.dead += 1;
  else if (state.lease) tally.leased += 1;
  else if (dueAt <= wallMs) tally.waiting += 1;
  else {
    tally.delayed += 1;
    tally.nextDueAt = Math.min(dueAt, tally.nextDueAt ?? dueAt);
  }
}
