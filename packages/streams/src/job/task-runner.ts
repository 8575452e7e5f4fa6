/**
 * Runs one task on a journal.
 *
 * 1. Restore the state and cursors from the changelog.
 * 2. Process a batch.
 * 3. Append its state changes, cursors, repartitioned items and output atomically, expecting the
 *    changelog's version.
 *
 * After any failure the memory is discarded and step 1 runs again. That one rule covers a
 * concurrent owner, a duplicated append and an append with an unknown outcome. Records carry no
 * ids, because an append of known ids skips the version check.
 */
import { type Clock, deadline, sleep, type Timer } from '@ds/clock';
import { eitherSignal, lenientJsonText, offAbort, onAbort, orAborted } from '@ds/internal';
import type { Journal, NewRecord, StreamWrite } from '@ds/journal';
import { StreamsError } from '../errors.ts';
import type { StateCache } from './cache.ts';
import { publish } from './diagnostics.ts';
import {
  type Change,
  type Commit,
  codeOf,
  type Item,
  MAX_TIME,
  pack,
  parse,
  shuffleStream,
  unpack,
} from './format.ts';
import { type Stage, taskName } from './plan.ts';
import type { Sink, Source, SourceMessage } from './ports.ts';
import { type Feed, Wakeup } from './prefetch.ts';
import { type Inlet, type Located, Processor } from './processor.ts';

export interface JobContext {
  readonly name: string;
  readonly journal: Journal<unknown>;
  readonly sources: ReadonlyMap<string, Source>;
  readonly sinks: ReadonlyMap<string, Sink>;
  readonly clock: Clock;
  readonly batchSize: number;
  readonly compactAfterBytes: number;
  readonly timeoutMs: number;
}

/** Counters cover this worker's ownership of the task. */
export interface TaskStatus {
  /** `<stage>.<partition>` */
  task: string;
  state: 'restoring' | 'running' | 'retrying' | 'ended';
  /** The source that the task reads, unless it reads repartition streams. */
  source: string | undefined;
  /** The committed offset of each input partition. */
  offsets: number[];
  /** The committed watermark, if there is one. */
  watermark: number | undefined;
  idle: boolean;
  commits: number;
  retries: number;
  lateRecords: number;
  /** The failure that caused the last retry. */
  lastError: string | undefined;
}

const MIN_BUFFERED = 4_096;
/** Consumed records of a repartition stream are removed in groups of this many. */
const TRIM_RECORDS = 16;
const YIELD_MS = 8;

export class TaskRunner {
  readonly status: TaskStatus;
  readonly #job: JobContext;
  readonly #stage: Stage;
  readonly #partition: number;
  readonly #cache: StateCache;
  readonly #source: Source | undefined;
  #version = 0;
  #commit: Commit | undefined;
  #failures = 0;

  constructor(job: JobContext, stage: Stage, partition: number, cache: StateCache) {
    const source = stage.source?.source?.name;
    this.#job = job;
    this.#stage = stage;
    this.#partition = partition;
    this.#cache = cache;
    this.#source = source === undefined ? undefined : job.sources.get(source);
    const counters = { commits: 0, retries: 0, lateRecords: 0, lastError: undefined };
    const progress = { offsets: [], watermark: undefined, idle: false };
    this.status = {
      task: taskName(stage, partition),
      state: 'restoring',
      source,
      ...progress,
      ...counters,
    };
  }

  /** Resolves when `signal` aborts or the inputs end. Rejects with errors that no retry cures. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const attempt = new AbortController();
      try {
        if (this.#failures > 0) {
          await sleep(this.#job.clock, Math.min(5 * 2 ** this.#failures, 2_000), signal);
        }
        return await this.#attempt(eitherSignal(signal, attempt.signal));
      } catch (error) {
        if (signal.aborted) return;
        if (isPermanent(error)) throw error;
        this.#failures += 1;
        this.status.retries += 1;
        this.status.state = 'retrying';
        this.status.lastError = String(error);
        this.#publish('retry', { error });
      } finally {
        attempt.abort();
      }
    }
  }

  async #attempt(signal: AbortSignal): Promise<void> {
    const { clock, batchSize } = this.#job;
    const processor = await orAborted(this.#restore(signal), signal);
    const { inlets } = processor;
    const wakeup = new Wakeup();
    const stop = (): void => {
      wakeup.notify();
      for (const { buffer } of inlets) buffer.space.notify();
    };
    onAbort(signal, stop);
    if (processor.time === MAX_TIME) return offAbort(signal, stop);
    for (const inlet of inlets) {
      void inlet.buffer.run(this.#feed(inlet, signal), inlet.cursor.offset, signal, wakeup.notify);
    }
    const idleMs = this.#stage.source?.source?.idleMs;
    const trimmed = inlets.map(() => 0);
    let activeAtMs = clock.monotonic();
    let yieldedAtMs = activeAtMs;
    while (processor.time < MAX_TIME) {
      signal.throwIfAborted();
      const failed = inlets.find(({ buffer }) => buffer.failure);
      if (failed) throw await this.#readFailure(failed, signal);
      if (!processor.step(batchSize, clock.now(), this.#source?.bounded === true)) {
        const mayIdle =
          idleMs !== undefined && !inlets[0]!.cursor.idle && processor.isDrained(inlets[0]!);
        const remainingMs = mayIdle ? activeAtMs + idleMs - clock.monotonic() : undefined;
        if (remainingMs === undefined || remainingMs > 0) {
          let timer: Timer | undefined;
          if (remainingMs !== undefined)
            timer = clock.setTimer(Math.ceil(remainingMs), wakeup.notify);
          await wakeup.wait();
          timer?.cancel();
          continue;
        }
        processor.becomeIdle();
      }
      await this.#commitBatch(processor, signal);
      await this.#compact(signal);
      if (!this.#source) await this.#trim(inlets, trimmed, signal);
      activeAtMs = clock.monotonic();
      if (activeAtMs - yieldedAtMs < YIELD_MS) continue;
      // A journal in memory resolves in microtasks, which would starve timers and I/O.
      await sleep(clock, 0, signal);
      yieldedAtMs = clock.monotonic();
    }
  }

  #restore(signal: AbortSignal): Promise<Processor> {
    return this.#cache.read(signal, async ({ version, commit }) => {
      const processor = new Processor(this.#stage, this.#partition, commit);
      const { clock } = this.#job;
      let yieldedAtMs = clock.monotonic();
      for (const page of this.#cache.pages()) {
        for (const [map, key, value] of page.map(parse<Change>))
          processor.task.restore(map, key, value);
        if (clock.monotonic() - yieldedAtMs < YIELD_MS) continue;
        await sleep(clock, 0, signal);
        yieldedAtMs = clock.monotonic();
      }
      processor.restored();
      this.#version = version;
      this.#commit = commit;
      this.#report(processor);
      this.#publish('restore', { version });
      return processor;
    });
  }

  #feed(inlet: Inlet, signal: AbortSignal): Feed<Located | SourceMessage> {
    const { journal, batchSize } = this.#job;
    const source = this.#source;
    const common = {
      capacity: Math.max(batchSize, MIN_BUFFERED),
      offsetOf: ({ offset }: { offset: number }) => offset,
    };
    if (source) {
      const read = (offset: number, follow: boolean) =>
        source.read(inlet.partition, { after: offset === 0 ? undefined : offset, follow, signal });
      return { ...common, bounded: source.bounded === true, read };
    }
    const stream = this.#streamOf(inlet);
    const start = { ...inlet.cursor };
    async function* read(after: number, follow: boolean): AsyncIterable<Located[]> {
      for await (const page of journal.read({ stream, after, follow, signal })) {
        for (const record of page) {
          const { version } = record;
          const located = unpack<Item>('items', record).map((item, index, { length }) =>
            index === length - 1
              ? { item, offset: version, skip: 0 }
              : { item, offset: version - 1, skip: index + 1 },
          );
          yield version === start.offset + 1 ? located.slice(start.skip) : located;
        }
      }
    }
    return { ...common, bounded: false, read };
  }

  async #readFailure(inlet: Inlet, signal: AbortSignal): Promise<unknown> {
    const cause = inlet.buffer.failure!.error;
    if (!codeOf(cause).endsWith('_REMOVED')) return cause;
    // Another owner may have consumed the removed records.
    const head = await orAborted(this.#job.journal.head(this.#cache.stream), signal);
    if (head !== this.#version) return cause;
    const input = this.status.source ?? this.#streamOf(inlet);
    const message = `retention removed unprocessed records of '${input}', partition ${inlet.partition}, after offset ${inlet.cursor.offset}; use a new job name to start from the oldest retained record`;
    return new StreamsError('STREAMS_OFFSET_REMOVED', message, { cause });
  }

  async #commitBatch(processor: Processor, signal: AbortSignal): Promise<void> {
    const { name, sinks } = this.#job;
    const changes = processor.task.drain().map(encodeChange);
    // A stream may appear only once in an append, and two sinks may share one.
    const writes = new Map<string, StreamWrite>();
    const add = (write: StreamWrite): void => {
      const earlier = writes.get(write.stream);
      writes.set(
        write.stream,
        earlier ? { ...earlier, records: [...earlier.records, ...write.records] } : write,
      );
    };
    for (const { edge, items } of processor.outlets) {
      for (const [to, texts] of items.entries()) {
        const stream = shuffleStream(name, edge.node.id, this.#partition, taskName(edge.to, to));
        if (texts.length > 0) add({ stream, records: pack('items', texts.splice(0)) });
      }
    }
    for (const [sink, messages] of processor.outputs) {
      if (messages.length === 0) continue;
      try {
        for (const write of sinks.get(sink)!.writes(messages.splice(0))) add(write);
      } catch (cause) {
        if (codeOf(cause).endsWith('_CLOSED')) throw cause;
        const message = `the sink '${sink}' rejected a result (${cause}); correct the pipeline and open the job again`;
        throw new StreamsError('STREAMS_FUNCTION_FAILED', message, { cause });
      }
    }
    const cursors = processor.inlets.map(({ cursor }) => ({ ...cursor }));
    const { logLength = 0, snapshotLength = 0 } = this.#commit ?? {};
    const { time, drained } = processor;
    const added = lengthOf(changes) + JSON.stringify(cursors).length;
    const commit = { cursors, time, drained, logLength: logLength + added, snapshotLength };
    await this.#append(pack('state', changes), commit, [...writes.values()], signal);
    this.#failures = 0;
    this.status.commits += 1;
    this.status.lateRecords += processor.task.lateRecords;
    processor.task.lateRecords = 0;
    this.#report(processor);
    this.#publish('commit', { version: this.#version, changes: changes.length });
  }

  async #append(
    state: NewRecord[],
    commit: Commit,
    others: StreamWrite[],
    signal: AbortSignal,
  ): Promise<void> {
    const records = [...state, { type: 'commit', data: commit }];
    const changelog = { stream: this.#cache.stream, records, expectedVersion: this.#version };
    await this.#timed(signal, (timed) =>
      this.#job.journal.append([changelog, ...others], { signal: timed }),
    );
    this.#version += records.length;
    this.#commit = commit;
  }

  /**
   * Rewrites the live entries once the log has outgrown them, then removes all earlier records.
   * The rewritten entries change nothing, so an interrupted compaction is harmless.
   */
  async #compact(signal: AbortSignal): Promise<void> {
    const { journal, compactAfterBytes } = this.#job;
    const commit = this.#commit!;
    if (commit.logLength < Math.max(compactAfterBytes, 2 * commit.snapshotLength)) return;
    const fromVersion = this.#version + 1;
    const rewritten = this.#cache.read(signal, async () => {
      let snapshotLength = 0;
      for (const page of this.#cache.pages()) {
        const texts = page.map((entry) => JSON.stringify(parse(entry)));
        snapshotLength += lengthOf(texts);
        for (const record of pack('state', texts)) await this.#append([record], commit, [], signal);
      }
      await this.#append([], { ...commit, logLength: 0, snapshotLength }, [], signal);
    });
    await orAborted(rewritten, signal);
    await this.#timed(signal, () => journal.retain(this.#cache.stream, { fromVersion }));
    this.#publish('compact', { fromVersion });
  }

  async #trim(inlets: readonly Inlet[], trimmed: number[], signal: AbortSignal): Promise<void> {
    for (const [index, inlet] of inlets.entries()) {
      const { offset } = inlet.cursor;
      if (offset - trimmed[index]! < TRIM_RECORDS) continue;
      await this.#timed(signal, () =>
        this.#job.journal.retain(this.#streamOf(inlet), { fromVersion: offset + 1 }),
      );
      trimmed[index] = offset;
    }
  }

  async #timed(
    signal: AbortSignal,
    call: (signal: AbortSignal) => Promise<unknown>,
  ): Promise<void> {
    signal.throwIfAborted();
    const limit = deadline(this.#job.clock, this.#job.timeoutMs, signal);
    try {
      await orAborted(call(limit.signal), limit.signal);
    } finally {
      limit[Symbol.dispose]();
    }
  }

  #streamOf({ node, partition }: Inlet): string {
    return shuffleStream(this.#job.name, node.id, partition, this.status.task);
  }

  #report({ inlets, task, time }: Processor): void {
    const watermark = Math.min(...inlets.map(({ node }) => task.watermark(node)));
    this.status.state = time === MAX_TIME ? 'ended' : 'running';
    this.status.offsets = inlets.map(({ cursor }) => cursor.offset);
    this.status.watermark = Number.isFinite(watermark) ? watermark : undefined;
    this.status.idle = inlets.every(({ cursor }) => cursor.idle);
  }

  #publish(event: Parameters<typeof publish>[0], details: object): void {
    publish(event, { job: this.#job.name, task: this.status.task, ...details });
  }
}

function encodeChange([map, key, value]: Change): string {
  if (value === undefined) return JSON.stringify([map, key]);
  try {
    return lenientJsonText([map, key, value]);
  } catch (cause) {
    const message = `the state of key ${JSON.stringify(key)} cannot be stored (${cause}); return only JSON data from aggregators`;
    throw new StreamsError('STREAMS_FUNCTION_FAILED', message, { cause });
  }
}

function lengthOf(texts: readonly string[]): number {
  return texts.reduce((sum, text) => sum + text.length, 0);
}

export function isPermanent(error: unknown): boolean {
  const isMisuse = error instanceof TypeError || error instanceof RangeError;
  return isMisuse || /^STREAMS_|^STORAGE_|_(CLOSED|CORRUPT|TOO_LARGE)$/.test(codeOf(error));
}
