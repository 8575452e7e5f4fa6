/** The public face of a work queue: validates arguments and turns calls into operations. */
import {
  argument,
  callable,
  checkOptions,
  type Fields,
  integer,
  isPlainObject,
  jsonText,
  number,
  offAbort,
  onAbort,
  oneOf,
  runOperation,
  signal,
  type TraceContext,
  type Validator,
  validator,
  word,
} from '@ds/internal';
import type { StreamWrite } from '@ds/journal';
import { type SendFacts, sent } from '../diagnostics.ts';
import { BrokerError } from '../errors.ts';
import { deferredSend } from '../stored-contexts.ts';
import type {
  DeadLetter,
  DeadLetterOptions,
  JobHandler,
  JobMessage,
  JobOptions,
  NewJob,
  Queue,
  QueueBackoff,
  QueueCounts,
  QueueOptions,
  QueueStatus,
  QueueWorker,
  WorkOptions,
} from './api.ts';
import { BATCH_SIZE } from './decision.ts';
import { Dispatcher, type Operation } from './dispatcher.ts';
import type { QueuePorts } from './log.ts';
import { MAX_JOB_BYTES, type Submission, sizeOf } from './records.ts';
import { Worker } from './worker.ts';

const MAX_DURATION_MS = 100 * 365 * 24 * 3_600_000;

const identifier = word(256);
const duration = number(1, MAX_DURATION_MS);
const NEW_JOB: Validator = validator('an object such as { data }', isPlainObject);
const NO_OPTIONS: JobOptions = {};
const list: Validator<readonly never[]> = validator('an array', Array.isArray);

const QUEUE: Fields<QueueOptions> = {
  leaseMs: duration,
  maxAttempts: integer(1),
  backoff: validator('an object such as { initialMs: 1000 }', isPlainObject),
  timeoutMs: duration,
  cacheBytes: integer(1),
  whenRemoved: oneOf('fail', 'skip'),
};
const BACKOFF: Fields<QueueBackoff> = {
  initialMs: number(0, MAX_DURATION_MS),
  maxMs: number(0, MAX_DURATION_MS),
  factor: number(1),
  jitter: oneOf('full', 'none'),
};
const JOB: Fields<JobOptions> = {
  delayMs: number(0, MAX_DURATION_MS),
  priority: integer(-(2 ** 31), 2 ** 31 - 1),
  deduplicationId: identifier,
  key: identifier,
};
const WORK: Fields<WorkOptions> = { concurrency: integer(1, 10_000), onError: callable, signal };
const DEAD_LETTERS: Fields<DeadLetterOptions> = { limit: integer(1, 100_000), after: identifier };

type Complete<Options> = { readonly [Name in keyof Options]-?: NonNullable<Options[Name]> };

/** The options with their defaults, and with those of `backoff` at the top level. */
export type QueueSettings = Complete<Omit<QueueOptions, 'backoff'> & QueueBackoff>;

export function queueSettings(options: QueueOptions | undefined): QueueSettings {
  const given = checkOptions('queue', options, QUEUE);
  const { leaseMs = 30_000, maxAttempts = 5, timeoutMs = 30_000 } = given;
  const { cacheBytes = 2 ** 21, whenRemoved = 'fail' } = given;
  const backoff = checkOptions('queue: backoff', given.backoff, BACKOFF);
  const { initialMs = 1_000, maxMs = Math.max(60_000, initialMs), factor = 2 } = backoff;
  const { jitter = 'full' } = backoff;
  const retry = { maxAttempts, initialMs, maxMs, factor, jitter };
  return { leaseMs, timeoutMs, cacheBytes, whenRemoved, ...retry };
}

/** Does no I/O: the backlog is built when a call first needs it. */
export function openQueue(
  name: string,
  settings: QueueSettings,
  ports: Omit<QueuePorts, 'cacheBytes'>,
): Queue {
  const { timeoutMs, cacheBytes, initialMs, maxMs, factor, jitter } = settings;
  const backoffMs = (attempt: number): number => {
    const boundMs = initialMs && Math.min(maxMs, initialMs * factor ** (attempt - 1));
    return Math.round(jitter === 'none' ? boundMs : boundMs * ports.random());
  };
  const policy = { ...settings, backoffMs };
  return new WorkQueue(
    new Dispatcher(name, { ...ports, cacheBytes }, policy, timeoutMs),
    ports.journal,
  );
}

function withContext(
  jobs: readonly Submission[],
  trace: TraceContext | undefined,
): readonly Submission[] {
  return trace === undefined ? jobs : jobs.map((job) => ({ ...job, trace }));
}

class WorkQueue<Data> implements Queue<Data> {
  readonly name: string;
  readonly journal: object;
  readonly #dispatcher: Dispatcher;
  #closing: Promise<void> | undefined;

  constructor(dispatcher: Dispatcher, journal: object) {
    this.journal = journal;
    this.name = dispatcher.name;
    this.#dispatcher = dispatcher;
  }

  get closed(): boolean {
    return this.#closing !== undefined;
  }

  async add(data: Data, options?: JobOptions): Promise<string> {
    const ids = await this.#add([this.#submission('add', data, options)]);
    return ids[0] as string;
  }

  async addMany(jobs: readonly NewJob<Data>[]): Promise<string[]> {
    return this.#add(this.#submissions('addMany', jobs));
  }

  writes(jobs: readonly (NewJob<Data> | JobMessage<Data>)[]): StreamWrite[] {
    this.#checkOpen();
    const submissions = this.#submissions('writes', jobs);
    if (submissions.length === 0) return [];
    if (!sent.hasSubscribers) return this.#inboxWrites(submissions);
    return deferredSend(this.#factsOf(submissions), (context) =>
      this.#inboxWrites(withContext(submissions, context)),
    );
  }

  work(handler: JobHandler<Data>, options?: WorkOptions): QueueWorker {
    argument('work: the handler', handler, callable);
    const { concurrency = 1, onError, signal } = checkOptions('work', options, WORK);
    this.#checkOpen();
    const dispatcher = this.#dispatcher;
    const worker = new Worker(handler as JobHandler, concurrency, dispatcher, onError);
    const close = (): Promise<void> => {
      worker.isClosing = true;
      dispatcher.wake();
      return worker.done;
    };
    const forget = (): void => offAbort(signal, close);
    worker.isClosing = signal?.aborted ?? false;
    onAbort(signal, close);
    worker.done.then(forget, forget);
    dispatcher.start(worker);
    return { done: worker.done, close, [Symbol.asyncDispose]: close };
  }

  counts(): Promise<QueueCounts> {
    return this.#synced((_, { jobs, delayed, leased, dead, counters }) => ({
      waiting: jobs.size - delayed.size - leased.size - dead.size,
      delayed: delayed.size,
      leased: leased.size,
      dead: dead.size,
      completed: counters.completed,
    }));
  }

  async deadLetters(options?: DeadLetterOptions): Promise<DeadLetter<Data>[]> {
    const { limit = 1_000, after } = checkOptions('deadLetters', options, DEAD_LETTERS);
    const letters = await this.#synced((_, backlog) => {
      const from = after === undefined ? 0 : backlog.deadIds.get(after);
      if (from === undefined) return undefined;
      return backlog.dead.after(0, from, limit).map(({ sequence }) => {
        const { job, state } = backlog.entry(sequence);
        const { attempts, error = '' } = state;
        return { id: job.id, data: JSON.parse(job.json) as Data, key: job.key, attempts, error };
      });
    });
    if (letters) return letters;
    throw new RangeError(
      `deadLetters: after must be the id of a dead letter, got '${after}'; omit it to start again`,
    );
  }

  async retry(id: string): Promise<boolean> {
    argument('retry: the id', id, identifier);
    return this.#synced((decision) => {
      const job = decision.takeDead(id);
      // A newer job may hold the deduplication id by now, and a retry must not be dropped.
      if (job) decision.add({ ...job, deduplicationId: undefined });
      return job !== undefined;
    }, BATCH_SIZE);
  }

  async discard(id: string): Promise<boolean> {
    argument('discard: the id', id, identifier);
    return this.#synced((decision) => decision.takeDead(id) !== undefined);
  }

  status(): QueueStatus {
    const { name, workers, totals, lastError } = this.#dispatcher;
    const running = [...workers].reduce((sum, worker) => sum + worker.runs.size, 0);
    return { name, workers: workers.size, running, ...totals, lastError };
  }

  close(): Promise<void> {
    this.#closing ??= this.#dispatcher.close(this.#closedError());
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #synced<Result>(decide: Operation<Result>['decide'], size = 100): Promise<Result> {
    this.#checkOpen();
    return this.#dispatcher.submit({ decide, needsSync: true, size });
  }

  #inboxWrites(jobs: readonly Submission[]): StreamWrite[] {
    const dispatcher = this.#dispatcher;
    return [{ stream: dispatcher.log.inbox, records: dispatcher.inboxRecords(jobs) }];
  }

  #factsOf(jobs: readonly Submission[]): SendFacts {
    const key = jobs.length === 1 ? jobs[0]?.key : undefined;
    return { kind: 'queue', destination: this.name, count: jobs.length, key };
  }

  #add(jobs: readonly Submission[]): Promise<string[]> {
    this.#checkOpen();
    return sent.hasSubscribers && jobs.length > 0 ? this.#submitObserved(jobs) : this.#submit(jobs);
  }

  #submitObserved(jobs: readonly Submission[]): Promise<string[]> {
    return runOperation(sent, this.#factsOf(jobs), (context) =>
      this.#submit(withContext(jobs, context)),
    );
  }

  #submit(jobs: readonly Submission[]): Promise<string[]> {
    const deduplicates = jobs.some((job) => job.deduplicationId !== undefined);
    return this.#dispatcher.submit({
      decide: (decision) => jobs.map((job) => decision.add(job)),
      // An earlier job with the same key may still be in the inbox.
      needsSync: deduplicates || jobs.some((job) => job.key !== undefined),
      size: jobs.reduce((sum, job) => sum + sizeOf(job), 0),
      blind: deduplicates ? undefined : { jobs, result: jobs.map((job) => job.id) },
    });
  }

  #submissions(who: string, jobs: readonly (NewJob<Data> | JobMessage<Data>)[]): Submission[] {
    argument(`${who}: the jobs`, jobs, list);
    return Array.from(jobs, (job) => {
      argument(`${who}: each job`, job, NEW_JOB);
      if (who === 'writes' && 'value' in job) {
        const { value, key, timestamp: _, ...rest } = job;
        return this.#submission(who, value, {
          ...rest,
          key: key === '' ? undefined : (key ?? undefined),
        });
      }
      if (!('data' in job)) {
        throw new TypeError(`${who}: a job has no data field; write it as { data: yourValue }`);
      }
      const { data, ...options } = job;
      return this.#submission(who, data, options);
    });
  }

  #submission(who: string, data: unknown, options: JobOptions | undefined): Submission {
    const { delayMs, ...rest } =
      options === undefined ? NO_OPTIONS : checkOptions(who, options, JOB);
    if (data === undefined)
      throw new TypeError(`${who}: the data is undefined; pass null for none`);
    const json = jsonText(`${who}: the data`, data);
    const bytes = json.length * 3 > MAX_JOB_BYTES ? new TextEncoder().encode(json).length : 0;
    if (bytes > MAX_JOB_BYTES) {
      throw new BrokerError(
        'BROKER_TOO_LARGE',
        `${who}: the data of a job must be at most ${MAX_JOB_BYTES} bytes of JSON, got ${bytes}; store it elsewhere and pass a reference`,
      );
    }
    const job = { id: this.#dispatcher.newId(), json, ...rest };
    return delayMs ? { ...job, dueAt: this.#dispatcher.clock.now() + delayMs } : job;
  }

  #checkOpen(): void {
    if (this.closed) throw this.#closedError();
  }

  #closedError(): BrokerError {
    return new BrokerError('BROKER_CLOSED', `queue '${this.name}' is closed; open it again`);
  }
}
