/**
 * Schedules, results, renewal, cancellation, promotion, pauses, a rate limit, deletion and jobs that
 * crash their process, in every process. The oracles for the rate limit and for pauses read the log,
 * because a handler starts an unknown time after its lease.
 */
import { sleep } from '@ds/clock';
import { drawOne } from '@ds/sim';
import type { Job, JobContext, JobInfo, Queue, QueueOptions } from '../../src/index.ts';
import type { Changes } from '../../src/queue/records.ts';
import {
  type Coverage,
  handlerError,
  LEASE_MS,
  type Process,
  Stage,
  type Tamper,
} from './stage.ts';

/** A `long` job needs its lease renewed, and an `endless` one returns only when it is aborted. */
const KINDS = ['plain', 'plain', 'long', 'endless', 'poison', 'crasher'] as const;
const MAX_LEASE_MS = 2.5 * LEASE_MS;
const EVERY_MS = 400;
const RATE = { max: 6, perMs: 500 };
const FOREVER_MS = 1e9;

interface Task {
  readonly kind: (typeof KINDS)[number] | 'tick';
  readonly maxAttempts: number;
}

interface Run {
  readonly job: Job<Task>;
  readonly process: Process;
  readonly signal: AbortSignal;
  hasReturned: boolean;
}

const isRunning = ({ hasReturned, signal }: Run): boolean => !hasReturned && !signal.aborted;

export async function simulateJobControl(seed: number, tamper?: Tamper): Promise<Coverage> {
  const stage = new Stage(seed, tamper);
  const { world } = stage;
  const options: QueueOptions = {
    leaseMs: LEASE_MS,
    maxLeaseMs: MAX_LEASE_MS,
    maxAttempts: 4,
    backoff: { initialMs: 50, maxMs: 200 },
    retentionMs: FOREVER_MS,
    rateLimit: RATE,
    cacheBytes: drawOne(stage.random, [1, undefined]),
  };
  const runs: Run[] = [];
  const added: string[] = [];
  /** The jobs for which `cancel` was called, and whether it is known to have succeeded. */
  const cancelled = new Map<string, boolean>();
  const promoted = new Set<string>();
  const deletion = new Deletion(stage);
  let suspectRuns = 0;

  /** Whether the job's last two runs ended with their process. */
  function isSuspect({ job }: Run): boolean {
    const earlier = runs.filter((run) => run.job.id === job.id && run.job.token < job.token);
    return earlier.length > 1 && earlier.slice(-2).every(isRunning);
  }

  function begin(run: Run): void {
    const { job, process } = run;
    stage.check(
      job.attempt <= job.data.maxAttempts,
      () => `job ${job.id} has attempt ${job.attempt}`,
    );
    for (const other of runs) {
      if (!isRunning(other) || !other.process.isResponsive()) continue;
      const excludes = other.job.id === job.id || (job.key && other.job.key === job.key);
      stage.check(!excludes, () => `job ${job.id} overlaps ${other.job.id}`);
      const areSuspects = other.process === process && isSuspect(other) && isSuspect(run);
      stage.check(!areSuspects, () => `suspects ${job.id} and ${other.job.id} share a process`);
    }
    suspectRuns += Number(isSuspect(run));
    runs.push(run);
  }

  async function handle(process: Process, job: Job<Task>, context: JobContext): Promise<number> {
    const { clock, random } = process;
    const { signal } = context;
    const run: Run = { job, process, signal, hasReturned: false };
    begin(run);
    try {
      const { kind } = job.data;
      void context.progress(job.token);
      await sleep(clock, kind === 'long' ? 1.5 * LEASE_MS : random() * 150);
      if (kind === 'poison') throw handlerError();
      if (kind === 'crasher') await stage.crash(process);
      if (kind === 'endless') {
        await sleep(clock, MAX_LEASE_MS + 1, signal);
        // After a pause, the timers that are overdue fire first.
        await sleep(clock, 1, signal);
        stage.check(false, () => `job ${job.id} outlived maxLeaseMs`);
      }
      return job.token;
    } finally {
      run.hasReturned = true;
    }
  }

  async function control({ random, attempt }: Process, queue: Queue<Task>): Promise<void> {
    const id = drawOne(random, ['none', ...added.slice(-4)]);
    const action = drawOne(random, [
      'cancel',
      'promote',
      'promote',
      'pause',
      'resume',
      'resume',
      'get',
    ]);
    if (action === 'cancel') {
      cancelled.set(id, cancelled.get(id) ?? false);
      if (await attempt(() => queue.cancel(id))) cancelled.set(id, true);
    } else if (action === 'promote') {
      if (await attempt(() => queue.promote(id))) promoted.add(id);
    } else if (action === 'get') {
      const found = await attempt(async () => [await queue.get(id)]);
      const isLost = found && !found[0] && id !== 'none' && !cancelled.has(id);
      stage.check(!isLost, () => `get has lost job ${id}`);
    } else {
      await attempt(() => (action === 'pause' ? queue.pause() : queue.resume()));
    }
  }

  async function main(process: Process): Promise<void> {
    const { broker, clock, random, attempt, insist } = process;
    const queue = await insist(() => broker.queue<Task>('jobs', options));
    // A second broker has no workers, so its reads preview the inbox.
    const other = await process.open();
    const client = await insist(() => other.queue<Task>('jobs', options));
    const { done } = queue.work((job, context) => handle(process, job, context), {
      concurrency: 4,
      onError: () => {},
    });
    done.catch((error) => stage.check(false, () => `a worker stopped: ${error}`));
    void deletion.run(process);
    const tick = {
      everyMs: EVERY_MS,
      whenMissed: 'all',
      data: { kind: 'tick', maxAttempts: 4 },
    } as const;
    if (stage.isStormy) await attempt(() => queue.schedule('tick', tick));
    while (stage.isStormy) {
      const via = drawOne(random, [queue, client]);
      const maxAttempts = drawOne(random, [undefined, 2]);
      const task = { kind: drawOne(random, KINDS), maxAttempts: maxAttempts ?? 4 };
      const key = drawOne(random, [undefined, undefined, 'k']);
      const delayMs = key ? 0 : drawOne(random, [0, 0, FOREVER_MS]);
      const id = await attempt(() => via.add(task, { key, delayMs, maxAttempts }));
      if (id !== undefined) added.push(id);
      await control(process, drawOne(random, [queue, client]));
      await sleep(clock, random() * 600);
    }
  }

  try {
    await stage.storm(main, 2_500);
    const { jobs, nextAtMs } = await stage.inspect(async (broker, clock) => {
      // Late appends and calls arrive first.
      await sleep(clock, 2_500);
      const queue = await broker.queue<Task>('jobs', options);
      await queue.resume();
      const [schedule] = await queue.schedules();
      await queue.unschedule('tick');
      for (let round = 0; ; round += 1) {
        const { waiting, leased } = await queue.counts();
        const { jobs } = await queue.list({ state: 'delayed', limit: 1 });
        if (waiting + leased === 0 && (jobs[0]?.dueAtMs ?? 1e99) > clock.now() + 1e6) break;
        if (round === 100) throw new Error('the queue never drained');
        await sleep(clock, 1_000);
      }
      const jobs: JobInfo<Task>[] = [];
      for (const state of ['completed', 'dead', 'delayed'] as const) {
        jobs.push(...(await queue.list({ state, limit: 10_000 })).jobs);
      }
      await deletion.check(broker.queue('scratch'));
      return { jobs, nextAtMs: schedule?.nextAtMs };
    });
    await judgeOccurrences(stage);
    judgeSchedule(jobs, nextAtMs);
    for (const id of added) {
      const job = jobs.find((each) => each.id === id);
      if (!job && !cancelled.has(id)) throw new Error(`acknowledged job ${id} was lost`);
      if (job && cancelled.get(id)) throw new Error(`cancelled job ${id} is ${job.state}`);
      if (job?.state === 'delayed' && promoted.has(id))
        throw new Error(`promoted job ${id} is delayed`);
    }
    for (const { id, state, result } of jobs) {
      const token = Math.max(
        ...runs.filter(({ job }) => job.id === id).map(({ job }) => job.token),
      );
      if (state === 'completed' && result !== token)
        throw new Error(`job ${id} has result ${result}, not ${token}`);
    }
    await judgeLeases(stage);
    const count = (holds: (job: JobInfo<Task>) => boolean): number => jobs.filter(holds).length;
    return {
      ...stage.counts(),
      occurrences: count(({ scheduledAtMs }) => scheduledAtMs !== undefined),
      renewedJobs: count(({ state, data }) => state === 'completed' && data.kind === 'long'),
      cancellations: [...cancelled.values()].filter(Boolean).length,
      promotions: promoted.size,
      deletions: deletion.count,
      suspectRuns,
    };
  } finally {
    await world.close();
  }
}

/** A queue without workers that is deleted while jobs are added. */
class Deletion {
  count = 0;
  readonly #stage: Stage;
  readonly #jobs: { id: string; calledAtMs: number; addedAtMs: number }[] = [];
  /** The start of the last deletion that succeeded, and the time by which all have taken effect. */
  #deletedFromMs = -1;
  #settledAtMs = -1;
  /** Deletions with an unknown outcome. */
  #pending = 0;

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  async run({ broker, clock, random, attempt, insist }: Process): Promise<void> {
    const { world } = this.#stage;
    const queue = await insist(() => broker.queue('scratch'));
    while (this.#stage.isStormy) {
      const calledAtMs = world.now;
      if (random() < 0.2) {
        this.#pending += 1;
        const isDeleted = (await attempt(() => broker.deleteQueue('scratch'))) !== undefined;
        if (isDeleted) {
          this.#pending -= 1;
          this.count += 1;
          this.#deletedFromMs = Math.max(this.#deletedFromMs, calledAtMs);
          this.#settledAtMs = world.now;
        }
      } else {
        const deduplicationId = drawOne(random, [undefined, `${world.now}`]);
        const id = await attempt(() => queue.add(null, deduplicationId ? { deduplicationId } : {}));
        if (id !== undefined) this.#jobs.push({ id, calledAtMs, addedAtMs: world.now });
        await attempt(() => queue.counts());
      }
      await sleep(clock, random() * 1_200);
    }
  }

  async check(opening: Promise<Queue>): Promise<void> {
    const queue = await opening;
    for (const { id, calledAtMs, addedAtMs } of this.#jobs) {
      const exists = (await queue.get(id)) !== undefined;
      // A copy of the append may arrive after the deletion has trimmed the original.
      if (exists && addedAtMs + 1_500 < this.#deletedFromMs)
        throw new Error(`job ${id} survived a deletion`);
      const isLater = this.#pending === 0 && calledAtMs > this.#settledAtMs;
      if (!exists && isLater) throw new Error(`job ${id} was lost after a deletion`);
    }
  }
}

/** The jobs of the schedule are consecutive occurrences, up to the one that was next at the end. */
function judgeSchedule(jobs: readonly JobInfo[], nextAtMs: number | undefined): void {
  const times = jobs.flatMap(({ scheduledAtMs }) => scheduledAtMs ?? []).sort((a, b) => a - b);
  for (const [at, ms] of times.entries()) {
    if (ms === times[0]! + at * EVERY_MS) continue;
    throw new Error(
      `the schedule ${ms === times[at - 1] ? 'repeated' : 'skipped'} an occurrence: ${times}`,
    );
  }
  if (times.length > 0 && times.at(-1)! + EVERY_MS < (nextAtMs ?? 0)) {
    throw new Error(`the schedule skipped an occurrence before ${nextAtMs}: ${times}`);
  }
}

/** The jobs of a repeated occurrence share an id, so a list of completed jobs shows only one. */
async function judgeOccurrences(stage: Stage): Promise<void> {
  const sequences = new Map<string, number>();
  for await (const page of stage.journal.read({ stream: 'ds-queue/jobs' })) {
    for (const { sequence, job } of page.flatMap(({ data }) => (data as Changes).put)) {
      if (job.scheduledAt === undefined) continue;
      if ((sequences.get(job.id) ?? sequence) !== sequence) {
        throw new Error(`the schedule repeated an occurrence: ${job.scheduledAt}`);
      }
      sequences.set(job.id, sequence);
    }
  }
}

async function judgeLeases(stage: Stage): Promise<void> {
  const times: number[] = [];
  let token: number | undefined;
  for await (const page of stage.journal.read({ stream: 'ds-queue/jobs' })) {
    for (const record of page) {
      const { counters, update } = record.data as Changes;
      for (const [, { lease }] of update) {
        if (!lease || lease.token <= (token ?? counters.token)) continue;
        if (counters.isPaused) throw new Error(`lease ${lease.token} was granted during a pause`);
        times.push(lease.at);
      }
      token = counters.token;
    }
  }
  // A new process dates earlier leases by the wall clock.
  if (stage.isSkewed) return;
  for (const [at, ms] of times.entries()) {
    const earlierMs = times[at - RATE.max] ?? Number.NEGATIVE_INFINITY;
    if (ms - earlierMs < RATE.perMs - 1) throw new Error(`the rate limit was exceeded at ${ms}`);
  }
}
