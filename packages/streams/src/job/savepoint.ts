/**
 * Savepoints: consistent snapshots by aligned barriers (Chandy and Lamport; Carbone et al.,
 * "Lightweight Asynchronous Snapshots for Distributed Dataflows").
 *
 * 1. The caller appends a request to the job's control stream, which every worker follows.
 * 2. Each source task commits its logical time, and waits until all have. The greatest is the cut.
 * 3. Each source processes its input up to the cut, and sends a barrier to every receiver.
 * 4. A keyed task stops reading an input that has sent the barrier. Once all have, it commits the
 *    range of its changelog that holds this state, and passes the barrier on.
 * 5. The caller copies those ranges while the tasks continue, and completes the request.
 *
 * Invariant: the saved state is the effect of exactly the messages up to the saved offsets, and no
 * repartitioned record is in flight. Step 2 puts every item before a barrier ahead of every item
 * after one in the merge order, so that alignment changes no result.
 */
import { deadline } from '@ds/clock';
import { offAbort, onAbort, show } from '@ds/internal';
import type { Journal, JournalRecord, NewRecord, StreamWrite } from '@ds/journal';
import { StreamsError } from '../errors.ts';
import { type JobContext, lastRecord, retried, timed, yielder } from './context.ts';
import {
  type Cut,
  changelogStream,
  codeOf,
  controlStream,
  corrupt,
  MAX_TIME,
  MIN_TIME,
  missing,
  savedTaskStream,
  savepointStream,
} from './format.ts';
import { jobDeleted, layoutOf, type Manifest } from './manifest.ts';
import { isTimeless, storedStages, type TaskId, taskName, tasksOf } from './plan.ts';
import { awaitCommit } from './progress.ts';

/** The options of {@link Job.savepoint}. */
export interface SavepointOptions {
  /**
   * Ends the job on all workers at the savepoint, so that a job started from it repeats no output.
   * `done` resolves, and the name cannot be opened again until it is deleted. Without it, the job
   * continues, and a job started from the savepoint repeats the output since.
   * @default false
   */
  readonly stop?: boolean | undefined;
  /**
   * After this time the savepoint is cancelled with `STREAMS_SAVEPOINT_FAILED`, and the job
   * continues.
   * @default 600_000
   */
  readonly timeoutMs?: number | undefined;
  /** Cancels the savepoint. The job continues. */
  readonly signal?: AbortSignal | undefined;
}

/** The last record of a job's control stream. */
export interface SavepointRequest {
  /** The version of the record that requested it. */
  readonly id: number;
  readonly name: string;
  readonly stop: boolean;
  readonly state: 'requested' | 'completed' | 'cancelled';
}

/** The last record of a savepoint's stream. `id` tells the attempts under one name apart. */
export interface Saved extends Manifest {
  /**
   * Set once the savepoint is complete. For each task, it has the number of changelog records that
   * were copied, and the task's watermarks at the point where the savepoint was taken.
   */
  readonly tasks?: Readonly<Record<string, SavedTask>>;
}

export interface SavedTask {
  readonly records: number;
  /** Null if the task had ended. */
  readonly watermarks: Cut['watermarks'] | null;
}

const NONE: SavepointRequest = { id: 0, name: '', stop: false, state: 'cancelled' };

function requestOf(job: string, record: JournalRecord | undefined): SavepointRequest {
  if (record === undefined) return NONE;
  if (record.type === 'job-deleted') throw jobDeleted(job);
  const request = record.data as SavepointRequest | null;
  const isKnown = ['requested', 'completed', 'cancelled'].includes(request?.state as string);
  if (record.type === 'savepoint' && isKnown && Number.isInteger(request!.id)) return request!;
  throw corrupt(record);
}

const controlWrite = (job: string, data: SavepointRequest, version: number): StreamWrite => ({
  stream: controlStream(job),
  records: [{ type: 'savepoint', data }],
  expectedVersion: version,
});

/** Ends a request, unless it has ended or been superseded. */
async function cancel(job: JobContext, request: SavepointRequest): Promise<void> {
  const write = controlWrite(job.name, { ...request, state: 'cancelled' }, request.id);
  try {
    await timed(job, undefined, (signal) => job.journal.append([write], { signal }));
  } catch (error) {
    if (codeOf(error) !== 'JOURNAL_CONFLICT') throw error;
  }
}

/** A worker's view of the control stream. */
export class Control {
  request: SavepointRequest = NONE;
  /** Resolves once `request` has been read. */
  readonly ready: Promise<void>;
  readonly #job: JobContext;
  readonly #signal: AbortSignal;
  readonly #fail: (error: unknown) => void;
  readonly #watchers = new Set<() => void>();
  #cut: { readonly id: number; time: number | undefined } | undefined;

  constructor(job: JobContext, signal: AbortSignal, fail: (error: unknown) => void) {
    this.#job = job;
    this.#signal = signal;
    this.#fail = fail;
    this.ready = new Promise((resolve) => {
      retried(job, signal, () => this.#follow(resolve)).catch(fail);
    });
  }

  /** Calls `notify` after each change, until `signal` aborts. */
  watch(notify: () => void, signal: AbortSignal): void {
    if (signal.aborted) return;
    this.#watchers.add(notify);
    onAbort(signal, () => this.#watchers.delete(notify));
  }

  /** The logical time of the pending request's cut. The first call starts to determine it. */
  cutTime(): number | undefined {
    const { request } = this;
    if (request.state !== 'requested') return undefined;
    if (this.#cut?.id !== request.id) {
      const cut = { id: request.id, time: undefined as number | undefined };
      this.#cut = cut;
      this.#agree(request).then((time) => {
        cut.time = time;
        this.#notify();
      }, this.#fail);
    }
    return this.#cut.time;
  }

  async #agree(request: SavepointRequest): Promise<number | undefined> {
    const job = this.#job;
    const limit = deadline(job.clock, job.timeoutMs, this.#signal);
    try {
      const sources = tasksOf(job.stages.filter(({ source }) => source));
      const times = sources.map(async (task) => {
        const { barrier, time } = await awaitCommit(
          job,
          task,
          limit.signal,
          (commit) => commit.time === MAX_TIME || (commit.barrier?.id ?? 0) >= request.id,
        );
        if (isTimeless(task[0].source!)) return MIN_TIME;
        return barrier?.id === request.id ? barrier.time : time;
      });
      return Math.max(...(await Promise.all(times)));
    } catch (error) {
      if (!limit.signal.aborted || this.#signal.aborted) throw error;
      // A source task did not respond in time: no worker runs it, or its worker is too old to know
      // savepoints. Cancel the savepoint, so that the other tasks do not wait indefinitely.
      await retried(job, this.#signal, () => cancel(job, request));
      return undefined;
    } finally {
      limit[Symbol.dispose]();
    }
  }

  async #follow(onRead: () => void): Promise<void> {
    const { journal, name } = this.#job;
    const [stream, signal] = [controlStream(name), this.#signal];
    const update = (record: JournalRecord | undefined): void => {
      this.request = requestOf(name, record);
      this.#notify();
    };
    const last = await lastRecord(journal, stream, signal);
    update(last);
    onRead();
    const after = last?.version ?? 0;
    for await (const page of journal.read({ stream, after, follow: true, signal })) {
      update(page.at(-1));
    }
  }

  #notify(): void {
    for (const notify of this.#watchers) notify();
  }
}

export async function readSavepoint(
  journal: Journal<unknown>,
  name: string,
  signal: AbortSignal,
): Promise<(Saved & { readonly version: number }) | undefined> {
  const record = await lastRecord(journal, savepointStream(name), signal);
  return record && { ...layoutOf<Saved>(record, 'savepoint'), version: record.version };
}

/** Deletes the copies that belong to a savepoint's record. */
export async function deleteCopies(
  journal: Journal<unknown>,
  name: string,
  { id, pipeline, partitions }: Saved,
): Promise<void> {
  for (const task of tasksOf(storedStages(pipeline, partitions))) {
    await journal.deleteStream(savedTaskStream(name, id, taskName(...task)));
  }
}

export function savepointFailed(name: string, reason: string, cause?: unknown): StreamsError {
  const message = `savepoint ${show(name)} ${reason}`;
  return new StreamsError('STREAMS_SAVEPOINT_FAILED', message, { cause });
}

/** The caller's part of the protocol. */
export class SavepointCall {
  readonly #job: JobContext;
  readonly #name: string;
  readonly #abort = new AbortController();
  #request: SavepointRequest | undefined;

  constructor(job: JobContext, name: string) {
    this.#job = job;
    this.#name = name;
  }

  async run(
    control: Control,
    stop: boolean,
    timeoutMs: number,
    caller: AbortSignal,
  ): Promise<void> {
    const job = this.#job;
    const abort = (reason: unknown) => this.#abort.abort(reason);
    const fail = (reason: string) => abort(savepointFailed(this.#name, reason));
    const advice = 'check that every task has a running worker, and try again';
    const timer = job.clock.setTimer(timeoutMs, () =>
      fail(`did not complete within ${timeoutMs} ms; ${advice}`),
    );
    const onCallerAbort = () => abort(caller.reason);
    onAbort(caller, onCallerAbort);
    control.watch(() => {
      const { id, state } = control.request;
      const own = this.#request?.id ?? Infinity;
      if (id > own) fail('was superseded by another one; take one savepoint at a time');
      else if (id === own && state === 'cancelled') fail(`reached not all sources; ${advice}`);
    }, this.#abort.signal);
    try {
      await this.#take(stop);
    } catch (error) {
      abort(error);
      if (this.#request === undefined) throw error;
      await cancel(job, this.#request).catch((cause: unknown) => {
        const reason = `failed (${error}) and could not be cancelled; take it again`;
        throw savepointFailed(this.#name, reason, cause);
      });
      // A job that is stopping closes before the response to the last append arrives.
      const { id, state } = control.request;
      if (id !== this.#request.id || state !== 'completed') throw error;
    } finally {
      abort(undefined);
      timer.cancel();
      offAbort(caller, onCallerAbort);
    }
  }

  async #take(stop: boolean): Promise<void> {
    const [job, name, { signal }] = [this.#job, this.#name, this.#abort];
    const { journal, manifest } = job;
    const earlier = await retried(job, signal, () => readSavepoint(journal, name, signal));
    if (earlier?.tasks) throw savepointFailed(name, 'exists; delete it, or choose another name');
    if (earlier) await retried(job, signal, () => deleteCopies(journal, name, earlier));
    const last = await retried(job, signal, () =>
      lastRecord(journal, controlStream(job.name), signal),
    );
    const previous = requestOf(job.name, last);
    if (previous.stop && previous.state === 'completed') throw jobStopped(job.name, previous);
    const id = (last?.version ?? 0) + 1;
    const request: SavepointRequest = { id, name, stop, state: 'requested' };
    const saved: Saved = { ...manifest, savepoint: undefined, id: `${manifest.id}-${id}` };
    const version = earlier?.version ?? 0;
    const entry = (data: Saved, expectedVersion: number): StreamWrite => {
      const records = [{ type: 'savepoint', data }];
      return { stream: savepointStream(name), records, expectedVersion };
    };
    this.#request = request;
    await this.#append([controlWrite(job.name, request, id - 1), entry(saved, version)]);
    const tasks: Record<string, SavedTask> = {};
    for (const task of tasksOf(job.stages)) {
      tasks[taskName(...task)] = await this.#copy(task, saved.id);
    }
    const completion = controlWrite(job.name, { ...request, state: 'completed' }, id);
    await this.#append([completion, entry({ ...saved, tasks }, version + 1)]);
  }

  /** Waits for the task's cut, and copies its changelog up to there. */
  async #copy(task: TaskId, copyId: string): Promise<SavedTask> {
    const [job, { signal }] = [this.#job, this.#abort];
    const cutOf = ({ barrier }: { barrier?: { id: number; cut?: Cut | undefined } | undefined }) =>
      barrier?.id === this.#request!.id ? barrier.cut : undefined;
    const commit = await awaitCommit(
      job,
      task,
      signal,
      (it) => it.time === MAX_TIME || !!cutOf(it),
    );
    const ended = { from: commit.snapshotVersion, to: commit.version, watermarks: null };
    const { from, to, watermarks } = cutOf(commit) ?? ended;
    const changelog = changelogStream(job.name, taskName(...task));
    const stream = savedTaskStream(this.#name, copyId, taskName(...task));
    const pause = yielder(job.clock, signal);
    let copied = 0;
    await retried(job, signal, async () => {
      const range = { stream: changelog, after: from - 1 + copied, before: to + 1, signal };
      let [records, bytes] = [[] as NewRecord[], 0];
      const flush = async (): Promise<void> => {
        await this.#append([{ stream, records, expectedVersion: copied }]);
        copied += records.length;
        [records, bytes] = [[], 0];
        await pause();
      };
      try {
        for await (const page of job.journal.read(range)) {
          for (const { type, data } of page) {
            const size = data instanceof Uint8Array ? data.length : JSON.stringify(data).length;
            if (records.length > 0 && bytes + size > job.maxAppendBytes) await flush();
            records.push({ type, data });
            bytes += size + type.length;
          }
        }
      } catch (cause) {
        if (codeOf(cause) !== 'JOURNAL_REMOVED') throw cause;
        throw savepointFailed(this.#name, 'was overtaken by a compaction; try again', cause);
      }
      if (records.length > 0) await flush();
    });
    if (from + copied <= to) throw missing(changelog, from + copied);
    return { records: copied, watermarks };
  }

  /** Appends conditionally. Record ids make a repetition succeed after an unknown outcome. */
  async #append(writes: readonly StreamWrite[]): Promise<void> {
    const [job, { signal }] = [this.#job, this.#abort];
    const identified = writes.map((write) => ({
      ...write,
      records: write.records.map((record, index) => ({
        ...record,
        id: `${this.#name}/${(write.expectedVersion as number) + index}`,
      })),
    }));
    await retried(job, signal, () =>
      timed(job, signal, (limit) => job.journal.append(identified, { signal: limit })).catch(
        (cause: unknown) => {
          if (codeOf(cause) !== 'JOURNAL_CONFLICT') throw cause;
          const reason = 'was cancelled or superseded; take one savepoint at a time';
          throw savepointFailed(this.#name, reason, cause);
        },
      ),
    );
  }
}

export function jobStopped(job: string, { name }: SavepointRequest): StreamsError {
  const message = `job ${show(job)} has stopped at savepoint ${show(name)}; start a job of another name from it, or delete this one first`;
  return new StreamsError('STREAMS_CLOSED', message);
}

/** @throws {StreamsError} `STREAMS_CLOSED` if the job has stopped at a savepoint */
export async function assertNotStopped(
  journal: Journal<unknown>,
  job: string,
  signal: AbortSignal,
): Promise<void> {
  const request = requestOf(job, await lastRecord(journal, controlStream(job), signal));
  if (request.stop && request.state === 'completed') throw jobStopped(job, request);
}
