/** Producers and workers of one queue in every process. The oracle sees only the public API. */
import { sleep } from '@ds/clock';
import { drawOne } from '@ds/sim';
import type { Job, JobContext, Queue, QueueCounts, QueueWorker } from '../../src/index.ts';
import {
  type Coverage,
  handlerError,
  LEASE_MS,
  type Process,
  Stage,
  type Tamper,
} from './stage.ts';

/** A `poison` job always throws. A `slow` job always returns after its lease has expired. */
const KINDS = ['plain', 'plain', 'plain', 'plain', 'flaky', 'extends', 'poison', 'slow'] as const;
const MAX_ATTEMPTS = 3;
/** One seed in this many runs long enough, with jobs large enough, to compact and trim the log. */
const LONG_RUN_EVERY = 25;
const DEDUPLICATION_IDS = ['d1', 'd2'];
/** With the small caches, nearly the whole index is in the store. */
const CACHE_BYTES = [1, 2_500, undefined];
const PADDING = 'x'.repeat(50_000);
const OPTIONS = {
  leaseMs: LEASE_MS,
  maxAttempts: MAX_ATTEMPTS,
  backoff: { initialMs: 50, maxMs: 200 },
};

interface Task {
  /** Counts the calls of `add`. */
  readonly n: number;
  readonly kind: (typeof KINDS)[number];
  readonly padding: string;
}

interface Added {
  readonly key: string | undefined;
  readonly deduplicationId: string | undefined;
  readonly calledAtMs: number;
  readonly delayMs: number;
  acknowledgedAtMs?: number;
  id?: string;
  /** What `add` returned for a job with a deduplication id: possibly the id of another job. */
  holder?: string;
  readonly runs: Run[];
}

interface Run {
  readonly job: Job<Task>;
  readonly process: Process;
  readonly signal: AbortSignal;
  readonly startedAtMs: number;
  outcome?: 'succeeded' | 'failed' | 'expired';
}

export async function simulateQueue(seed: number, tamper?: Tamper): Promise<Coverage> {
  const stage = new Stage(seed, tamper);
  const { world } = stage;
  const jobs: Added[] = [];
  const runs: Run[] = [];
  const isLong = seed % LONG_RUN_EVERY === 0;
  /** A process without workers adds its jobs through the inbox. */
  const producerOnly = drawOne(stage.random, ['c', undefined]);
  const options = { ...OPTIONS, cacheBytes: drawOne(stage.random, CACHE_BYTES) };
  let shutdowns = 0;

  function identify(n: number, id: string): void {
    const added = jobs[n]!;
    added.id ??= id;
    stage.check(added.id === id, () => `one call added job ${n} twice: ${added.id} and ${id}`);
  }

  function begin(run: Run): void {
    const { job, signal } = run;
    const added = jobs[job.data.n]!;
    identify(job.data.n, job.id);
    stage.check(job.attempt <= MAX_ATTEMPTS, () => `job ${job.id} has attempt ${job.attempt}`);
    const isDue = stage.isSkewed || world.now + 1 >= added.calledAtMs + added.delayMs;
    stage.check(isDue, () => `job ${job.id} ran before its delay had passed`);
    for (const other of runs) {
      const pair = (): string => `${describe(other)} and ${describe(run)}`;
      stage.check(other.job.token !== job.token, () => `one token for ${pair()}`);
      const excludes = other.job.id === job.id || (job.key && other.job.key === job.key);
      if (!excludes || signal.aborted) continue;
      stage.check(other.job.token < job.token, () => `a stale lease began to run: ${pair()}`);
      const isActive = !hasEnded(other) && other.process.isResponsive();
      stage.check(!isActive, () => `two live leases overlap: ${pair()}`);
    }
    runs.push(run);
    added.runs.push(run);
  }

  async function handle(process: Process, job: Job<Task>, context: JobContext): Promise<void> {
    const { clock, random } = process;
    const { kind } = job.data;
    const run: Run = { job, process, signal: context.signal, startedAtMs: world.now };
    begin(run);
    try {
      await sleep(clock, kind === 'slow' ? LEASE_MS * (1.01 + random()) : random() * 150);
      if (kind === 'poison' || (kind === 'flaky' && random() < 0.5)) throw handlerError();
      if (kind === 'extends') {
        await sleep(clock, LEASE_MS / 3);
        await context.extend();
        await sleep(clock, (LEASE_MS * 2) / 3);
      }
      run.outcome = kind === 'slow' || context.signal.aborted ? 'expired' : 'succeeded';
    } finally {
      run.outcome ??= 'failed';
    }
  }

  async function main(process: Process): Promise<void> {
    const { broker, clock, random, attempt, insist } = process;
    const open = (): Promise<Queue<Task>> => insist(() => broker.queue<Task>('jobs', options));
    let queue = await open();
    let worker: QueueWorker | undefined;
    const work = (): void => {
      if (process.id === producerOnly) return;
      const started = queue.work((job, context) => handle(process, job, context), {
        concurrency: 3,
        onError: () => {},
      });
      worker = started;
      started.done.catch((error) => {
        stage.check(worker !== started, () => `a worker stopped: ${error}`);
      });
    };
    /** A closing worker may fail to commit its outcomes, but leaves no handler unaware. */
    const shutDown = async (): Promise<void> => {
      const closing = worker;
      worker = undefined;
      if (random() < 0.5) await queue.close();
      await attempt(async () => closing?.close());
      const active = runs.find((run) => run.process === process && !hasEnded(run));
      stage.check(!active, () => `${describe(active!)} outlived the shutdown of its worker`);
      shutdowns += 1;
      queue = await open();
    };
    work();
    while (stage.isStormy) {
      if (random() < 0.1) {
        await shutDown();
        work();
        if (!stage.isStormy) break;
      }
      const kind = drawOne(random, KINDS);
      const task = { n: jobs.length, kind, padding: isLong && kind === 'plain' ? PADDING : '' };
      const key = drawOne(random, [undefined, 'k1', 'k2', 'k3']);
      const delayMs = drawOne(random, [0, 0, 0, 400]);
      const deduplicationId = random() < 0.3 ? drawOne(random, DEDUPLICATION_IDS) : undefined;
      const added: Added = { key, deduplicationId, delayMs, calledAtMs: world.now, runs: [] };
      jobs.push(added);
      const priority = drawOne(random, [0, 0, 5]);
      const id = await attempt(() =>
        queue.add(task, {
          key,
          delayMs,
          priority,
          ...(deduplicationId !== undefined && { deduplicationId }),
        }),
      );
      if (id !== undefined) {
        if (deduplicationId === undefined) identify(task.n, id);
        else added.holder = id;
        added.acknowledgedAtMs = world.now;
      }
      await sleep(clock, random() * 900);
    }
  }

  try {
    await stage.storm(main, isLong ? 25_000 : 2_500);
    const { counts, dead, isTrimmed } = await stage.inspect(async (broker, clock) => {
      // Late appends arrive first.
      await sleep(clock, 2_000);
      const queue = await broker.queue<Task>('jobs', options);
      let counts = await queue.counts();
      for (let round = 0; round < 100 && live(counts) > 0; round += 1) {
        await sleep(clock, 1_000);
        counts = await queue.counts();
      }
      let isTrimmed = false;
      for await (const [first] of stage.journal.read({ stream: 'ds-queue/jobs', limit: 1 })) {
        isTrimmed = first!.version > 1;
      }
      const dead = await queue.deadLetters();
      for (const { id, data } of dead) identify(data.n, id);
      for (const deduplicationId of live(counts) > 0 ? [] : DEDUPLICATION_IDS) {
        const task = { n: -1, kind: 'plain', padding: '' } as const;
        const id = await queue.add(task, { deduplicationId, delayMs: 1e9 });
        const isFree = jobs.every((added) => added.id !== id);
        stage.check(isFree, () => `deduplication id ${deduplicationId} outlived job ${id}`);
      }
      return { counts, dead, isTrimmed };
    });
    if (live(counts) > 0) throw new Error(`the queue never drained: ${JSON.stringify(counts)}`);
    const deadJobs = new Set(dead.map(({ data }) => data.n));
    if (deadJobs.size !== dead.length) throw new Error('a job has two dead letters');
    const completed = jobs.filter((added, n) => added.id !== undefined && !deadJobs.has(n));
    judgeCompleted(completed);
    judgeOrder(jobs);
    judgeDeduplication(jobs);
    if (counts.completed !== completed.length || counts.dead !== dead.length) {
      const actual = `${completed.length} completed and ${dead.length} died`;
      throw new Error(`the counts are ${JSON.stringify(counts)}, but ${actual}`);
    }
    return {
      ...stage.counts(),
      completed: completed.length,
      deadLetters: dead.length,
      trimmedLogs: Number(isTrimmed),
      deliveries: runs.length,
      deduplicated: jobs.filter(({ id, holder }) => holder !== undefined && holder !== id).length,
      shutdowns,
      spillingRuns: Number(options.cacheBytes !== undefined),
      expiredLeases: runs.filter(({ outcome }) => outcome === 'expired').length,
    };
  } finally {
    await world.close();
  }
}

/** A job that is gone must have succeeded under its last lease, before that expired. */
function judgeCompleted(completed: readonly Added[]): void {
  for (const { id, runs } of completed) {
    const last = runs.toSorted((a, b) => a.job.token - b.job.token).at(-1);
    if (last === undefined) throw new Error(`acknowledged job ${id} was lost`);
    if (last.outcome !== 'succeeded') {
      throw new Error(`${describe(last)} completed, but its last run ${last.outcome ?? 'hung'}`);
    }
  }
}

/** If one job of a key was acknowledged before another was added, all its leases come first. */
function judgeOrder(jobs: readonly Added[]): void {
  for (const first of jobs) {
    if (first.key === undefined || first.acknowledgedAtMs === undefined) continue;
    const lastToken = Math.max(...first.runs.map(({ job }) => job.token));
    for (const { key, calledAtMs, runs } of jobs) {
      if (key !== first.key || calledAtMs <= first.acknowledgedAtMs) continue;
      const early = runs.find(({ job }) => job.token < lastToken);
      if (early) throw new Error(`${describe(early)} overtook job ${first.id} of key ${key}`);
    }
  }
}

/** `add` returns a job with the same deduplication id, and admits one only after the last has ended. */
function judgeDeduplication(jobs: readonly Added[]): void {
  for (const { id, holder, deduplicationId, calledAtMs, acknowledgedAtMs } of jobs) {
    if (holder === undefined || acknowledgedAtMs === undefined) continue;
    const peers = jobs.filter((each) => each.deduplicationId === deduplicationId);
    if (!peers.some((each) => each.id === holder)) throw new Error(`job ${holder} was lost`);
    if (id === undefined) continue;
    if (id !== holder) throw new Error(`job ${id} ran although it duplicated ${holder}`);
    for (const earlier of peers) {
      if ((earlier.acknowledgedAtMs ?? Number.POSITIVE_INFINITY) >= calledAtMs) continue;
      const late = earlier.runs.find(({ startedAtMs }) => startedAtMs > acknowledgedAtMs);
      if (late) throw new Error(`job ${id} was admitted as a duplicate of ${describe(late)}`);
    }
  }
}

function hasEnded({ outcome, signal }: Run): boolean {
  return outcome !== undefined || signal.aborted;
}

function live({ waiting, delayed, leased }: QueueCounts): number {
  return waiting + delayed + leased;
}

function describe({ job, process }: Run): string {
  return `job ${job.id} (token ${job.token}, on ${process.name})`;
}
