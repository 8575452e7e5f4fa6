/** Describes the backlog to callers. */
import type { JobInfo, JobPage, JobStatus, QueueCounts, ScheduleInfo } from './api.ts';
import type { Archive } from './archive.ts';
import type { Backlog, Place } from './backlog.ts';
import { dueAtOf, type StoredJob, sizeOf, startedAtOf, stateSizeOf } from './records.ts';
import { tallyOf } from './tally.ts';

/** The places of the jobs in each state, in the order of a listing. */
export const PLACES: Readonly<Record<JobStatus, readonly Place[]>> = {
  waiting: ['suspects', 'ready', 'blocked'],
  delayed: ['delayed'],
  leased: ['leased'],
  dead: ['dead'],
  completed: ['completed'],
};

/** A page ends early at this size, so that large jobs cannot exhaust the heap. */
const MAX_PAGE_SIZE = 4 * 2 ** 20;

/** In a listing of completed jobs, the archive follows the one place in the log. */
const ARCHIVE = 1;

/** The index of a place in `PLACES`, and the rank and sequence number of the last job listed. */
export type Cursor = readonly [place: number, rank: number, sequence: number];

export function parseCursor(text: string): Cursor | undefined {
  const parts = text.split(':').map(Number);
  const isValid = parts.length === 3 && parts.every(Number.isFinite) && /^[0-2]:/.test(text);
  return isValid ? (parts as unknown as Cursor) : undefined;
}

/** An excerpt must have a tally. */
export function countsOf(backlog: Backlog): QueueCounts {
  const { waiting, delayed, leased, dead } = tallyOf(backlog, Number.NEGATIVE_INFINITY)!;
  return { waiting, delayed, leased, dead, completed: backlog.counters.completed };
}

const parsed = (json: string | undefined): unknown =>
  json === undefined ? json : JSON.parse(json);

export function describeJob<Data>({ job, state }: StoredJob, place: Place): JobInfo<Data> {
  const isWaiting = PLACES.waiting.includes(place);
  return {
    id: job.id,
    state: isWaiting ? 'waiting' : (place as JobStatus),
    data: JSON.parse(job.json),
    key: job.key,
    priority: job.priority ?? 0,
    attempts: state.attempts,
    dueAtMs: place === 'delayed' ? dueAtOf(job, state) : undefined,
    scheduledAtMs: job.scheduledAt,
    isCancelled: state.isCancelled ?? false,
    progress: parsed(state.progress),
    result: parsed(state.result),
    error: state.error,
    lastError: state.error ?? state.lastError,
    stack: state.stack,
    addedAtMs: job.addedAt,
    startedAtMs: startedAtOf(state),
    finishedAtMs: state.finishedAt,
  };
}

export function listJobs<Data>(
  backlog: Backlog,
  state: JobStatus,
  limit: number,
  cursor: Cursor | undefined,
): JobPage<Data> {
  const jobs: JobInfo<Data>[] = [];
  let size = 0;
  let last = '';
  for (const [at, place] of PLACES[state].entries()) {
    if (cursor && at < cursor[0]) continue;
    const count = limit + 1 - jobs.length;
    const set = backlog[place];
    const items = cursor?.[0] === at ? set.after(cursor[1], cursor[2], count) : set.first(count);
    for (const { rank, sequence } of items) {
      if (jobs.length === limit || size >= MAX_PAGE_SIZE) return { jobs, next: last };
      const entry = backlog.entry(sequence);
      jobs.push(describeJob(entry, place));
      size += sizeOf(entry.job) + stateSizeOf(entry.state);
      last = `${at}:${rank}:${sequence}`;
    }
  }
  return { jobs, next: undefined };
}

/** Fills a page of completed jobs, which has listed all those in the log, from the archive. */
export async function listArchived<Data>(
  archive: Archive,
  { jobs }: JobPage<Data>,
  limit: number,
  cursor: Cursor | undefined,
): Promise<JobPage<Data>> {
  let version = cursor?.[0] === ARCHIVE ? cursor[2] : 0;
  let size = 0;
  // A job may have moved since the log was read.
  const listed = new Set(jobs.map(({ id }) => id));
  for await (const [at, stored] of archive.list(version || undefined, limit + 1 - jobs.length)) {
    if (listed.has(stored.job.id)) continue;
    if (jobs.length === limit || size >= MAX_PAGE_SIZE)
      return { jobs, next: `${ARCHIVE}:0:${version}` };
    jobs.push(describeJob(stored, 'completed'));
    size += sizeOf(stored.job) + stateSizeOf(stored.state);
    version = at;
  }
  return { jobs, next: undefined };
}

export function describeSchedule<Data>({ job, state }: StoredJob): ScheduleInfo<Data> {
  const { name, cron, timeZone, everyMs, whenMissed } = job.schedule!;
  const data = JSON.parse(job.json);
  return { name, cron, timeZone, everyMs, whenMissed, data, nextAtMs: state.dueAt! };
}
