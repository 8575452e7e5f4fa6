/**
 * The number of jobs in each state, which the records of a large backlog carry so that `counts`
 * needs no replay.
 *
 * A delay ends without a record, so a tally holds only until `nextDueAt`. A job behind another of
 * its key is waiting even if it has a delay, which only the whole backlog can tell: while such a job
 * may exist, records have no tally.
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

/** Returns a copy. Undefined for an excerpt whose last record has no tally that still holds. */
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
  // The clock of the tally's writer may have put the job on the other side of its delay.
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
