/** Describes the backlog to callers. */
import type {
  DeadLetter,
  JobInfo,
  JobListOptions,
  JobPage,
  JobStatus,
  QueueCounts,
  ScheduleInfo,
} from './api.ts';
import type { Archive } from './archive.ts';
import type { Backlog, Place } from './backlog.ts';
import { tallyOf } from './job-counts.ts';
import { dueAtOf, type StoredJob, sizeOf, startedAtOf, stateSizeOf } from './records.ts';
import type { Ranked, SpillSet } from './spill.ts';

/** The places of the jobs in each state, in the order of a listing. */
export const PLACES: Readonly<Record<JobStatus, readonly Place[]>> = {
  waiting: ['suspects', 'ready', 'blocked'],
  delayed: ['delayed'],
  leased: ['leased'],
  dead: ['dead'],
  completed: ['completed'],
};

/**
 * One part of a job listing: the number that identifies the part in a cursor, and the place in the
 * backlog whose jobs it lists.
 */
type Part = readonly [at: number, place: Place];

/**
 * The number of the part of a listing that the stored index can serve. The index knows neither
 * which jobs are blocked nor when a lease ends on this process's clock, and this part needs
 * neither. It lists ready and blocked jobs together by priority, or leased jobs by their expiry on
 * their holders' clocks.
 */
const INDEX_ORDER = 3;
const BY_PRIORITY: readonly Part[] = [
  [0, 'suspects'],
  [INDEX_ORDER, 'ready'],
];

/** A page ends early at this size, so that large jobs cannot exhaust the heap. */
export const MAX_PAGE_SIZE: number = 4 * 2 ** 20;

/** In a listing of completed jobs, the archive follows the one place in the log. */
const ARCHIVE = 1;

/**
 * Where a job listing continues: the number of the part being listed, and the rank and sequence
 * number of the last job that was returned.
 */
export type Cursor = readonly [part: number, rank: number, sequence: number];

export interface PageRequest {
  readonly state: JobStatus;
  readonly limit: number;
  readonly cursor: Cursor | undefined;
  readonly order?: JobListOptions['order'];
  readonly maxSize: number;
}

export function parseCursor(text: string): Cursor | undefined {
  const parts = text.split(':').map(Number);
  const isValid = parts.length === 3 && parts.every(Number.isFinite) && /^[0-3]:/.test(text);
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
    result: state.keepUntil === undefined ? undefined : parsed(state.result),
    error: state.error,
    lastError: state.error ?? state.lastError,
    stack: state.stack,
    addedAtMs: job.addedAt,
    startedAtMs: startedAtOf(state),
    finishedAtMs: state.finishedAt,
  };
}

export function describeDeadLetter<Data>(job: JobInfo<Data>): DeadLetter<Data> {
  const { id, data, key, attempts, error = '' } = job;
  return { id, data, key, attempts, error };
}

/**
 * The parts of a listing that remain after its cursor. A listing that has begun continues in the
 * order that its cursor implies, even if the backlog's size would now choose another.
 */
export function partsOf({ isLarge }: Backlog, request: PageRequest): Part[] {
  const { state, cursor } = request;
  const from = cursor?.[0] ?? 0;
  if (state === 'leased' && (cursor ? from === INDEX_ORDER : isLarge))
    return [[INDEX_ORDER, state]];
  const isByPriority = state === 'waiting' && !listsBlockedLast(request);
  const parts = isByPriority ? BY_PRIORITY : [...PLACES[state].entries()];
  return parts.filter(([at]) => at >= from);
}

/** Whether a listing must tell blocked jobs from ready ones. */
export function listsBlockedLast({ state, cursor, order }: PageRequest): boolean {
  const from = cursor?.[0] ?? 0;
  return state === 'waiting' && (from === 0 ? order !== 'priority' : from !== INDEX_ORDER);
}

/**
 * Whether the cursor of a listing of leased jobs is an expiry time on this process's monotonic
 * clock. Only the whole backlog has those times for all leases, so an excerpt cannot continue it.
 */
export function hasLocalOrder({ state, cursor }: PageRequest): boolean {
  return state === 'leased' && cursor !== undefined && cursor[0] !== INDEX_ORDER;
}

const byRank = (a: Ranked, b: Ranked): number => a.rank - b.rank || a.sequence - b.sequence;

/** Returns the first `count` jobs of a part that follow the cursor. */
function itemsOf(backlog: Backlog, [at, place]: Part, count: number, cursor?: Cursor): Ranked[] {
  const after = cursor?.[0] === at ? { rank: cursor[1], sequence: cursor[2] } : undefined;
  const read = (set: SpillSet): Ranked[] =>
    after ? set.after(after.rank, after.sequence, count) : set.first(count);
  if (at !== INDEX_ORDER) return read(backlog[place]);
  if (place === 'ready') {
    return [...read(backlog.ready), ...read(backlog.blockedByPriority)]
      .sort(byRank)
      .slice(0, count);
  }
  // The number of leases is bounded by the workers' slots.
  return backlog.leased
    .first(backlog.leased.size)
    .map(({ sequence }) => {
      const { at, ms } = backlog.entry(sequence).state.lease!;
      return { rank: at + ms, sequence };
    })
    .filter((item) => after === undefined || byRank(item, after) > 0)
    .sort(byRank)
    .slice(0, count);
}

export function listJobs<Data>(backlog: Backlog, request: PageRequest): JobPage<Data> {
  const { limit, cursor, maxSize } = request;
  const jobs: JobInfo<Data>[] = [];
  let size = 0;
  let last = '';
  for (const part of partsOf(backlog, request)) {
    for (const { rank, sequence } of itemsOf(backlog, part, limit + 1 - jobs.length, cursor)) {
      if (jobs.length === limit || size >= maxSize) return { jobs, next: last };
      const entry = backlog.entry(sequence);
      jobs.push(describeJob(entry, entry.place));
      size += sizeOf(entry.job) + stateSizeOf(entry.state);
      last = `${part[0]}:${rank}:${sequence}`;
    }
  }
  return { jobs, next: undefined };
}

/**
 * Completes a page of completed jobs with jobs from the archive. The page already has all the
 * remaining completed jobs that are in the log.
 */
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
