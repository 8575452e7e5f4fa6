/**
 * Runs one task on a journal.
 *
 * 1. Restore the state and cursors from the changelog.
 * 2. Process a batch.
 * 3. Commit its state changes, cursors, repartitioned items and output to the changelog.
 *
 * After any failure the memory is discarded and step 1 runs again. That one rule covers a
 * concurrent owner, a duplicated append and an append with an unknown outcome. Records carry no
 * ids, because an append of known ids skips the version check.
 */
import { type Clock, deadline, sleep, type Timer } from '@ds/clock';
import { eitherSignal, jsonText, onAbort, orAborted } from '@ds/internal';
import type { Journal, NewRecord, StreamWrite } from '@ds/journal';
import { StreamsError } from '../errors.ts';
import { entriesOf, type StateCache } from './cache.ts';
import { Changelog } from './changelog.ts';
import { publish } from './diagnostics.ts';
import {
  type Change,
  codeOf,
  type Item,
  MAX_RECORD_BYTES,
  MAX_TIME,
  pack,
  shuffleStream,
  unpack,
} from './format.ts';
import {
  decodePiece,
  OUTBOX,
  type Output,
  type Pieces,
  type StoredPiece,
  split,
} from './outbox.ts';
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
  readonly maxAppendBytes: number;
  readonly compactAfterBytes: number;
  readonly timeoutMs: number;
}

/** Counters cover this worker's ownership of the task. */
export interface TaskStatus {
  /** `<stage>.<partition>` */
  task: string;
  state: 'restoring' | 'running' | 'retrying' | 'ended' | 'failed';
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
  /** The error that caused the last retry, or the failure. */
  lastError: string | undefined;
}

interface Restored {
  readonly processor: Processor;
  readonly changelog: Changelog;
  /** Whether the task has no commit yet. */
  readonly isNew: boolean;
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
  #failures = 0;
  /** The items per batch. Halved after a staged commit, which writes its output twice. */
  #limit: number;

  constructor(job: JobContext, stage: Stage, partition: number, cache: StateCache) {
    const source = stage.source?.source?.name;
    this.#job = job;
    this.#stage = stage;
    this.#partition = partition;
    this.#cache = cache;
    this.#limit = job.batchSize;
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
        this.status.lastError = String(error);
        if (isPermanent(error)) {
          this.status.state = 'failed';
          throw error;
        }
        this.#failures += 1;
        this.status.retries += 1;
        this.status.state = 'retrying';
        this.#publish('retry', { error });
      } finally {
        attempt.abort();
      }
    }
  }

  async #attempt(signal: AbortSignal): Promise<void> {
    const { clock, compactAfterBytes, maxAppendBytes } = this.#job;
    const { processor, changelog, isNew } = await orAborted(this.#restore(signal), signal);
    await changelog.deliver();
    this.#report(processor);
    if (processor.time === MAX_TIME) return this.#checkEnded();
    const { inlets } = processor;
    const wakeup = new Wakeup();
    const stop = (): void => {
      wakeup.notify();
      for (const { buffer } of inlets) buffer.space.notify();
    };
    onAbort(signal, stop);
    for (const inlet of inlets) {
      const feed = this.#feed(inlet, isNew, signal);
      void inlet.buffer.run(feed, inlet.cursor.offset, signal, wakeup.notify);
    }
    const idleMs = this.#stage.source?.source?.idleMs;
    const trimmed = inlets.map(() => 0);
    let activeAtMs = clock.monotonic();
    let yieldedAtMs = activeAtMs;
    while (processor.time < MAX_TIME) {
      signal.throwIfAborted();
      const failed = inlets.find(({ buffer }) => buffer.failure);
      if (failed) throw await this.#readFailure(failed, changelog, signal);
      const limits = { items: this.#limit, length: maxAppendBytes / 2 };
      if (!processor.step(limits, clock.now(), this.#source?.bounded === true)) {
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
      await this.#commitBatch(processor, changelog);
      const fromVersion = await orAborted(changelog.compact(compactAfterBytes, signal), signal);
      if (fromVersion !== undefined) this.#publish('compact', { fromVersion });
      if (!this.#source) await this.#trim(inlets, trimmed, signal);
      activeAtMs = clock.monotonic();
      if (activeAtMs - yieldedAtMs < YIELD_MS) continue;
      // A journal in memory resolves in microtasks, which would starve timers and I/O.
      await sleep(clock, 0, signal);
      yieldedAtMs = clock.monotonic();
    }
  }

  /** Downstream windows have closed permanently, so further input would be ignored. */
  #checkEnded(): void {
    if (this.#source === undefined || this.#source.bounded) return;
    const message = `job '${this.#job.name}' has processed '${this.status.source}' to its end as a bounded source, got an unbounded one; use a new job name`;
    throw new StreamsError('STREAMS_PIPELINE_CHANGED', message);
  }

  #restore(signal: AbortSignal): Promise<Restored> {
    const { clock, journal, maxAppendBytes } = this.#job;
    const cache = this.#cache;
    return cache.read(signal, async (replayed) => {
      const processor = new Processor(this.#stage, this.#partition, replayed.commit);
      const outbox: StreamWrite[][] = [];
      let yieldedAtMs = clock.monotonic();
      for (const page of cache.pages()) {
        for (const [map, key, value] of page.flatMap(entriesOf)) {
          if (map === OUTBOX) outbox[Number(key) - 1] = decodePiece(value as StoredPiece);
          else processor.task.restore(map, key, value);
        }
        if (clock.monotonic() - yieldedAtMs < YIELD_MS) continue;
        await sleep(clock, 0, signal);
        yieldedAtMs = clock.monotonic();
      }
      processor.restored();
      const timed = this.#timed.bind(this, signal);
      const changelog = new Changelog({ journal, cache, maxAppendBytes, timed }, replayed, outbox);
      this.#publish('restore', { version: changelog.version });
      return { processor, changelog, isNew: replayed.commit === undefined };
    });
  }

  #feed(inlet: Inlet, isNew: boolean, signal: AbortSignal): Feed<Located | SourceMessage> {
    const { journal, batchSize } = this.#job;
    const source = this.#source;
    const common = {
      capacity: Math.max(batchSize, MIN_BUFFERED),
      offsetOf: ({ offset }: { offset: number }) => offset,
    };
    if (source) {
      // Only a task's very first read may skip removed messages. Later, offset 0 means that the
      // partition was empty, and every message since is unprocessed.
      const read = (offset: number, follow: boolean) => {
        const after = isNew && offset === 0 && !follow ? undefined : offset;
        return source.read(inlet.partition, { after, follow, signal });
      };
      return { ...common, bounded: source.bounded === true, read };
    }
    const stream = this.#streamOf(inlet);
    const start = { ...inlet.cursor };
    async function* read(after: number, follow: boolean): AsyncIterable<Located[]> {
      for await (const page of journal.read({ stream, after, follow, signal })) {
        for (const record of page) {
          const { version } = record;
          const located = unpack<Item>('items', [record]).map((item, index, { length }) =>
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

  async #readFailure(inlet: Inlet, changelog: Changelog, signal: AbortSignal): Promise<unknown> {
    const cause = inlet.buffer.failure!.error;
    if (!codeOf(cause).endsWith('_REMOVED')) return cause;
    // Another owner may have consumed the removed records.
    const head = await orAborted(this.#job.journal.head(this.#cache.stream), signal);
    if (head !== changelog.version) return cause;
    const input = this.status.source ?? this.#streamOf(inlet);
    const message = `retention removed unprocessed records of '${input}', partition ${inlet.partition}, after offset ${inlet.cursor.offset}; use a new job name to start from the oldest retained record`;
    return new StreamsError('STREAMS_OFFSET_REMOVED', message, { cause });
  }

  async #commitBatch(processor: Processor, changelog: Changelog): Promise<void> {
    const changes = processor.task.drain().map(encodeChange);
    const count = changes.length;
    const cursors = processor.inlets.map(({ cursor }) => ({ ...cursor }));
    const progress = { cursors, time: processor.time, drained: processor.drained };
    const output = this.#takeOutput(processor);
    const isStaged = await changelog.commit(changes, output, progress);
    const limit = isStaged ? this.#limit / 2 : this.#limit * 1.05;
    this.#limit = Math.min(Math.ceil(limit), this.#job.batchSize);
    this.#failures = 0;
    this.status.commits += 1;
    this.status.lateRecords += processor.task.lateRecords;
    processor.task.lateRecords = 0;
    this.#report(processor);
    this.#publish('commit', { version: changelog.version, changes: count });
  }

  #takeOutput(processor: Processor): Pieces {
    const { name, sinks, maxAppendBytes } = this.#job;
    const output: Output = new Map();
    const add = (stream: string, records: readonly NewRecord[]): void => {
      output.set(stream, (output.get(stream) ?? []).concat(records));
    };
    const recordBytes = Math.min(MAX_RECORD_BYTES, maxAppendBytes / 2);
    for (const { edge, items } of processor.outlets) {
      for (const [to, texts] of items.entries()) {
        const stream = shuffleStream(name, edge.node.id, this.#partition, taskName(edge.to, to));
        add(stream, pack('items', texts.splice(0), recordBytes));
      }
    }
    const used = [...processor.outputs].filter(([, messages]) => messages.length > 0);
    let culprits: string[] = [];
    try {
      for (const [sink, messages] of used) {
        culprits = [sink];
        for (const { stream, records } of sinks.get(sink)!.writes(messages.splice(0))) {
          add(stream, records);
        }
      }
      culprits = used.map(([sink]) => sink);
      return split(output, maxAppendBytes);
    } catch (cause) {
      if (codeOf(cause).endsWith('_CLOSED')) throw cause;
      const isTooLarge = codeOf(cause).endsWith('_TOO_LARGE');
      const message = `the sink '${culprits.join("' or '")}' cannot store a result (${cause}); correct the pipeline and open the job again`;
      const code = isTooLarge ? 'STREAMS_TOO_LARGE' : 'STREAMS_FUNCTION_FAILED';
      throw new StreamsError(code, message, { cause });
    }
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
    return `[${JSON.stringify(map)},${JSON.stringify(key)},${jsonText('the state', value)}]`;
  } catch (cause) {
    const message = `the state of key ${JSON.stringify(key)} cannot be stored (${cause}); return only JSON data from aggregators`;
    throw new StreamsError('STREAMS_FUNCTION_FAILED', message, { cause });
  }
}

export function isPermanent(error: unknown): boolean {
  const isMisuse = error instanceof TypeError || error instanceof RangeError;
  return (
    isMisuse ||
    /^STREAMS_|^STORAGE_|^(JOURNAL|RAFT)_REFUSED$|_(CLOSED|CORRUPT|TOO_LARGE)$/.test(codeOf(error))
  );
}
