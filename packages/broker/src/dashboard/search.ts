/** Searches jobs by text. There is no index, so one call reads a bounded number of them. */
import type { JobInfo, JobPage, JobStatus, Queue } from '../queue/api.ts';

const PAGE_JOBS = 50;
const MAX_SCANNED_PAGES = 40;
const RETRY_BATCH = 500;

/** Whether the id, key, data or last error contains the text, in any case. */
function matches({ id, key = '', data, lastError = '' }: JobInfo, search: string): boolean {
  const wanted = search.toLowerCase();
  return [id, key, JSON.stringify(data), lastError].some((text) =>
    text.toLowerCase().includes(wanted),
  );
}

/** Returns the job with that id in any state, or else the next matches among those in `state`. */
export async function searchJobs(
  queue: Queue,
  state: JobStatus,
  search: string,
  after: string | undefined,
): Promise<JobPage> {
  const listing = { state, limit: PAGE_JOBS, order: 'priority' } as const;
  if (search === '') return queue.list({ ...listing, after });
  const exact = /^[\w@.-]{1,128}$/.test(search) ? await queue.get(search) : undefined;
  if (exact) return { jobs: [exact], next: undefined };
  const jobs: JobInfo[] = [];
  let next = after;
  for (let pages = 0; pages < MAX_SCANNED_PAGES && jobs.length < PAGE_JOBS; pages += 1) {
    const page = await queue.list({ ...listing, after: next });
    jobs.push(...page.jobs.filter((job) => matches(job, search)));
    next = page.next;
    if (next === undefined) break;
  }
  return { jobs, next };
}

/** Retries the dead letters that `searchJobs` would find, and returns their number. */
export async function retryAll(queue: Queue, search: string): Promise<number> {
  // Lists them first, so that a job that fails again meanwhile is not retried twice.
  const ids: string[] = [];
  let after: string | undefined;
  do {
    const { jobs, next } = await searchJobs(queue, 'dead', search, after);
    ids.push(...jobs.map(({ id }) => id));
    after = next;
  } while (after !== undefined);
  let retried = 0;
  for (let at = 0; at < ids.length; at += RETRY_BATCH) {
    const results = await Promise.all(ids.slice(at, at + RETRY_BATCH).map((id) => queue.retry(id)));
    retried += results.filter(Boolean).length;
  }
  return retried;
}
