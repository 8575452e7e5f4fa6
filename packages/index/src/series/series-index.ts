/**
 * Time series as compressed chunks, keyed by source and first time.
 *
 * Invariant: the chunks of a source do not overlap, and none crosses a multiple of `partitionMs`.
 * A late sample therefore rewrites one chunk, and retention deletes key ranges without reading them.
 *
 * A small append writes a chunk of its own instead of rewriting the last one. These small chunks
 * form the source's tail, which is compacted when it is long, or when the next partition begins.
 */
import {
  argument,
  checkOptions,
  flag,
  integer,
  oneOf,
  show,
  text,
  type Validator,
} from '@ds/internal';
import type { Entry, Operation, Reader, Transaction, WithTypedView } from '@ds/storage';
import { type CommitOptions, inTurn } from '../commit.ts';
import { NUMBER_BYTES, numberAt, RecordReader, textOf } from '../encoding.ts';
import { invalidValue } from '../errors.ts';
import { Budget } from '../query-budget.ts';
import {
  checkId,
  INDEX_FIELDS,
  type Index,
  type IndexOptions,
  type Prepared,
  StoredIndex,
} from '../stored-index.ts';
import { Calendar, type CalendarUnit, DAY_MS, floorTo, type Interval } from './calendar.ts';
import {
  CHUNK_SAMPLES,
  decodeChunk,
  encodeChunk,
  MAX_MAGNITUDE,
  readSamples,
  readSummary,
  type Sample,
  type Summary,
} from './chunk-compression.ts';

const CHUNKS = 16;
/** A tail has fewer chunks than this, and each of them has fewer samples. */
const TAIL_LIMIT = 32;
const TIME: Validator<number> = integer(-MAX_MAGNITUDE, MAX_MAGNITUDE);
const DURATION = integer(1, MAX_MAGNITUDE);
/** Added to the times in keys, so that those before 1970 sort first. */
const KEY_OFFSET = 2 ** 52;
const RANGE_FIELDS = { from: TIME, to: TIME, maxSamples: integer(1) };

/** The options of {@link openSeriesIndex}. */
export interface SeriesIndexOptions extends IndexOptions {
  /**
   * The length of a time partition, the unit in which `dropBefore` deletes samples. A compressed
   * chunk never spans two partitions, so choose a length that holds many samples of each source.
   * @default one day
   */
  readonly partitionMs?: number | undefined;
}

/** A source has at most one sample per millisecond. */
export interface SampleId {
  /** The name of the series. */
  readonly source: string;
  /** Integer milliseconds, of at most 2^49 in magnitude. */
  readonly time: number;
}

/** The times that a query covers. */
export interface TimeRange {
  /** Inclusive. @default the first sample */
  readonly from?: number | undefined;
  /** Exclusive. @default after the last sample */
  readonly to?: number | undefined;
}

/** The options of {@link SeriesIndex.samples}. */
export interface SamplesOptions extends TimeRange {
  /** Newest first. @default false */
  readonly reverse?: boolean | undefined;
  /** The most samples to return. @default all */
  readonly limit?: number | undefined;
  /** The most samples that the query may decode. @default 1,000,000 */
  readonly maxSamples?: number | undefined;
}

/** The options of {@link SeriesIndex.aggregate}. */
export interface AggregateOptions extends TimeRange {
  /** The length of a bucket. */
  readonly everyMs: number;
  /** A time at which a bucket starts. @default 0, so days start at midnight UTC */
  readonly origin?: number | undefined;
  /** The most buckets that the result may have. @default 100,000 */
  readonly maxBuckets?: number | undefined;
  /** The most samples to decode. A chunk within one bucket counts as one. @default 10,000,000 */
  readonly maxSamples?: number | undefined;
}

/** The options of {@link CalendarSeriesIndex.aggregate} for buckets that follow a calendar. */
export interface CalendarAggregateOptions extends Omit<AggregateOptions, 'everyMs' | 'origin'> {
  /** The length of a bucket, which starts at local midnight. */
  readonly every: CalendarUnit;
  /** An IANA name, such as `'Europe/Paris'`. @default 'UTC' */
  readonly timeZone?: string | undefined;
}

/** The aggregates of the samples in one interval. */
export interface Bucket {
  /** The interval's first millisecond. */
  readonly start: number;
  /** The number of samples, at least 1. */
  readonly count: number;
  /** Their floating-point sum. */
  readonly sum: number;
  /** The lowest value. */
  readonly min: number;
  /** The highest value. */
  readonly max: number;
  /** `sum` divided by `count`. */
  readonly mean: number;
}

/** Losslessly compressed samples by source and time. */
export interface SeriesIndex extends Index<number, SampleId> {
  /** Puts samples of one source atomically, in any order. */
  add(source: string, samples: Iterable<Sample>, options?: CommitOptions): Promise<void>;
  /** The samples of a source, oldest first. */
  samples(source: string, options?: SamplesOptions): Sample[];
  /** The buckets that have samples, oldest first. */
  aggregate(source: string, options: AggregateOptions): Bucket[];
  /** The sources that have samples, in order. */
  sources(): string[];
  /**
   * Durably deletes the samples of all time partitions that end at or before `time`, without
   * reading them. Resolves with `time` rounded down to a multiple of `partitionMs`: all samples
   * before that are gone. Call it periodically for retention. Older samples that arrive later stay
   * until the next call.
   */
  dropBefore(time: number): Promise<number>;
}

/** The index that {@link openSeriesIndex} returns. */
export interface CalendarSeriesIndex extends SeriesIndex {
  /** The buckets that have samples, oldest first: of a fixed length, or by a calendar. */
  aggregate(source: string, options: AggregateOptions | CalendarAggregateOptions): Bucket[];
}

type BucketOptions = Partial<AggregateOptions & CalendarAggregateOptions>;
type Change = Prepared<SampleId, number>;

/**
 * Opens or creates an index of time series.
 *
 * @example
 * ```ts
 * const series = await openSeriesIndex({ store, name: 'metrics' });
 * await series.add('cpu', [{ time: 1_000, value: 0.25 }]);
 * series.aggregate('cpu', { everyMs: 60_000 });
 * ```
 */
export async function openSeriesIndex(
  options: WithTypedView<SeriesIndexOptions>,
): Promise<CalendarSeriesIndex> {
  const given = checkOptions('openSeriesIndex', options, {
    ...INDEX_FIELDS,
    partitionMs: DURATION,
  });
  const { partitionMs = DAY_MS } = given;
  return new ChunkedSeries(given, partitionMs).open('series', { partitionMs });
}

class ChunkedSeries extends StoredIndex<number, SampleId, number> implements CalendarSeriesIndex {
  readonly #partitionMs: number;

  constructor(options: WithTypedView<IndexOptions>, partitionMs: number) {
    super(options);
    this.#partitionMs = partitionMs;
  }

  async add(source: string, samples: Iterable<Sample>, options?: CommitOptions): Promise<void> {
    checkId(source, 'a source');
    if (typeof samples !== 'object' || typeof samples?.[Symbol.iterator] !== 'function') {
      throw new TypeError(`add: the samples must be an array or an iterable, got ${show(samples)}`);
    }
    const puts = Array.from(samples, (sample) => {
      return { type: 'put', id: { source, time: sample?.time }, value: sample?.value } as const;
    });
    await this.write(puts, options);
  }

  samples(source: string, options?: SamplesOptions): Sample[] {
    const given = checkOptions('samples', options, {
      ...RANGE_FIELDS,
      reverse: flag,
      limit: integer(0),
    });
    const { from = -MAX_MAGNITUDE, to = MAX_MAGNITUDE + 1, reverse = false } = given;
    const { limit = Number.POSITIVE_INFINITY, maxSamples = 1_000_000 } = given;
    const budget = new Budget('maxSamples', maxSamples);
    const found: Sample[] = [];
    for (const { value } of this.#chunks(source, from, to, reverse)) {
      const samples = decodeChunk(value).filter(({ time }) => time >= from && time < to);
      budget.spend(samples.length);
      found.push(...(reverse ? samples.reverse() : samples));
      if (found.length >= limit) return found.slice(0, limit);
    }
    return found;
  }

  aggregate(source: string, options: BucketOptions): Bucket[] {
    const given = checkOptions('aggregate', options, {
      ...RANGE_FIELDS,
      everyMs: DURATION,
      every: oneOf('day', 'week', 'month', 'quarter', 'year'),
      timeZone: text,
      origin: TIME,
      maxBuckets: integer(1),
    });
    const { from = -MAX_MAGNITUDE, to = MAX_MAGNITUDE + 1 } = given;
    const work = new Budget('maxSamples', given.maxSamples ?? 10_000_000);
    const size = new Budget('maxBuckets', given.maxBuckets ?? 100_000);
    const intervalOf = intervalsOf(given);
    let interval: Interval | undefined;
    /** Times only ascend. */
    const intervalAt = (time: number): Interval => {
      if (interval === undefined || time >= interval.end) interval = intervalOf(time);
      return interval;
    };
    const buckets: { start: number; count: number; sum: number; min: number; max: number }[] = [];
    const add = (time: number, count: number, sum: number, min: number, max: number): void => {
      const bucket = buckets[buckets.length - 1];
      const { start } = intervalAt(time);
      if (bucket?.start !== start) {
        size.spend(1);
        buckets.push({ start, count, sum, min, max });
        return;
      }
      bucket.count += count;
      bucket.sum += sum;
      bucket.min = Math.min(bucket.min, min);
      bucket.max = Math.max(bucket.max, max);
    };
    for (const chunk of this.#chunks(source, from, to, false)) {
      const reader = new RecordReader(chunk.value);
      const summary: Summary = readSummary(reader);
      const { count, first, last, sum, min, max } = summary;
      const isWhole = first >= from && last < to && last < intervalAt(first).end;
      work.spend(isWhole ? 1 : count);
      if (isWhole) add(first, count, sum, min, max);
      else {
        for (const { time, value } of readSamples(reader, summary)) {
          if (time >= from && time < to) add(time, 1, value, value, value);
        }
      }
    }
    return buckets.map((bucket) => ({ ...bucket, mean: bucket.sum / bucket.count }));
  }

  sources(): string[] {
    this.checkNotDropped();
    const { store, keys } = this;
    const prefix = keys.of(CHUNKS);
    const sources: string[] = [];
    for (let gt = prefix; ;) {
      const [entry] = store.range({ prefix, gt, limit: 1 });
      if (entry === undefined) return sources;
      const source = textOf(entry.key, keys.start, entry.key.length - NUMBER_BYTES - 1);
      sources.push(source);
      gt = this.#key(source, MAX_MAGNITUDE);
    }
  }

  async dropBefore(time: number): Promise<number> {
    const horizon = floorTo(argument('dropBefore: the time', time, TIME), this.#partitionMs);
    await inTurn(this.store, async () => {
      const ranges = this.sources().map((source): Operation => {
        return {
          type: 'deleteRange',
          gte: this.keys.of(CHUNKS, source),
          lt: this.#key(source, horizon),
        };
      });
      await this.store.write(ranges);
    });
    await this.store.sync();
    return horizon;
  }

  protected prepareId(id: unknown): SampleId {
    const { source, time } = (id ?? {}) as SampleId;
    checkId(source, 'a source');
    if (TIME.accepts(time)) return { source, time };
    throw invalidValue(
      `a time must be integer milliseconds of at most 2^49 in magnitude, got ${show(time)}`,
    );
  }

  protected prepareValue(value: unknown, { source, time }: SampleId): number {
    if (Number.isFinite(value)) return value as number;
    throw invalidValue(
      `the value of '${source}' at ${time} must be a finite number, got ${show(value)}`,
    );
  }

  apply(tx: Transaction, changes: readonly Change[]): void {
    const bySource = new Map<string, Change[]>();
    for (const change of changes) {
      const list = bySource.get(change.id.source);
      if (list) list.push(change);
      else bySource.set(change.id.source, [change]);
    }
    for (const list of bySource.values()) {
      // The sort is stable, so the last change of a time stays last.
      list.sort((a, b) => a.id.time - b.id.time);
      for (let at = 0; at < list.length;) at = this.#rewriteChunk(tx, list, at);
    }
  }

  /**
   * Rewrites the stored chunk of samples that `changes[start]` falls in, with all following changes
   * that fall in it too. Returns the index of the first change that it has not applied.
   */
  #rewriteChunk(tx: Transaction, changes: readonly Change[], start: number): number {
    const { source, time } = changes[start]!.id;
    const partition = floorTo(time, this.#partitionMs);
    const partitionEnd = partition + this.#partitionMs;
    const before = this.#chunkAt(tx, source, time);
    const later = [
      ...tx.range({ gt: this.#key(source, time), lt: this.#key(source, partitionEnd), limit: 2 }),
    ];
    if (later.length === 0 && (before === undefined || summaryOf(before).last < time)) {
      let next = start;
      while (next < changes.length && changes[next]!.id.time < partitionEnd) next += 1;
      const samples = mergeSamples([], changes.slice(start, next));
      if (samples.length > 0) this.#append(tx, source, samples, before === undefined);
      return next;
    }
    // A sample before the partition's first chunk joins that chunk.
    const chunk = before ?? later.shift();
    const end = later[0]
      ? numberAt(later[0].key, later[0].key.length - NUMBER_BYTES) - KEY_OFFSET
      : partitionEnd;
    const former = chunk ? decodeChunk(chunk.value) : [];
    let next = start;
    while (next < changes.length && changes[next]!.id.time < end) next += 1;
    const samples = mergeSamples(former, changes.slice(start, next));
    if (chunk) tx.delete(chunk.key);
    // Late samples split evenly, to leave room for more of them.
    const size = Math.ceil(samples.length / Math.ceil(samples.length / CHUNK_SAMPLES));
    this.#putChunks(tx, source, samples, size);
    return next;
  }

  /** `samples` lie in one partition, after all of its chunks. */
  #append(tx: Transaction, source: string, samples: readonly Sample[], isFirst: boolean): void {
    const { time } = samples[0]!;
    const partition = floorTo(time, this.#partitionMs);
    if (isFirst) this.#compactBefore(tx, source, partition);
    const { tail, head } = isFirst ? { tail: [], head: [] } : this.#tailOf(tx, source, partition);
    const isDue = samples.length >= TAIL_LIMIT || tail.length + 1 >= TAIL_LIMIT;
    this.#compact(tx, source, isDue ? [...head, ...tail] : [], samples);
  }

  /** Compacts the tail of the source's last partition before `partition`. */
  #compactBefore(tx: Transaction, source: string, partition: number): void {
    const bounds = { gte: this.keys.of(CHUNKS, source), lt: this.#key(source, partition) };
    const [last] = tx.range({ ...bounds, reverse: true, limit: 1 });
    if (last === undefined) return;
    const earlier = floorTo(summaryOf(last).first, this.#partitionMs);
    const { tail, head } = this.#tailOf(tx, source, earlier);
    if (head.length + tail.length > 1) this.#compact(tx, source, [...head, ...tail], []);
  }

  /**
   * Returns the small chunks at the end of a partition as `tail`. If the chunk before them is not
   * full, returns it as `head`, so that they can be compacted into it.
   */
  #tailOf(reader: Reader, source: string, partition: number): { tail: Entry[]; head: Entry[] } {
    const gte = this.#key(source, partition);
    const lt = this.#key(source, partition + this.#partitionMs);
    const tail: Entry[] = [];
    for (const chunk of reader.range({ gte, lt, reverse: true, limit: TAIL_LIMIT })) {
      const count = new RecordReader(chunk.value).integer();
      if (count >= TAIL_LIMIT) return { tail, head: count < CHUNK_SAMPLES ? [chunk] : [] };
      tail.unshift(chunk);
    }
    return { tail, head: [] };
  }

  /** Replaces consecutive chunks by full ones that also hold the `appended` samples. */
  #compact(
    tx: Transaction,
    source: string,
    chunks: readonly Entry[],
    appended: readonly Sample[],
  ): void {
    const former = chunks.flatMap(({ value }) => decodeChunk(value));
    for (const { key } of chunks) tx.delete(key);
    this.#putChunks(tx, source, former.concat(appended), CHUNK_SAMPLES);
  }

  #putChunks(tx: Transaction, source: string, samples: readonly Sample[], size: number): void {
    for (let at = 0; at < samples.length; at += size) {
      tx.put(this.#key(source, samples[at]!.time), encodeChunk(samples.slice(at, at + size)));
    }
  }

  /** The last chunk that starts in the partition of `time`, and not after it. */
  #chunkAt(reader: Reader, source: string, time: number): Entry | undefined {
    const gte = this.#key(source, floorTo(time, this.#partitionMs));
    const [chunk] = reader.range({ gte, lte: this.#key(source, time), reverse: true, limit: 1 });
    return chunk;
  }

  #chunks(source: string, from: number, to: number, reverse: boolean): Iterable<Entry> {
    checkId(source, 'a source');
    this.checkNotDropped();
    const gte = this.#chunkAt(this.store, source, from)?.key ?? this.#key(source, from);
    return this.store.range({ gte, lt: this.#key(source, to), reverse, views: true });
  }

  #key(source: string, time: number): Uint8Array {
    return this.keys.of(CHUNKS, source, time + KEY_OFFSET);
  }
}

function summaryOf(chunk: Entry): Summary {
  return readSummary(new RecordReader(chunk.value));
}

/** Returns the function that finds the bucket of a time. */
function intervalsOf(options: BucketOptions): (time: number) => Interval {
  const { every, timeZone, everyMs, origin } = options;
  if (every !== undefined) {
    if (everyMs !== undefined || origin !== undefined) {
      throw new TypeError('aggregate: every excludes everyMs and origin; pass one kind of bucket');
    }
    const calendar = new Calendar(every, timeZone ?? 'UTC');
    return (time) => calendar.intervalOf(time);
  }
  if (timeZone !== undefined) {
    throw new TypeError("aggregate: timeZone needs a calendar unit; pass every, such as 'day'");
  }
  const length = argument('aggregate: everyMs', everyMs as number, DURATION);
  const zero = origin ?? 0;
  return (time) => {
    const start = zero + floorTo(time - zero, length);
    return { start, end: start + length };
  };
}

/** Both lists ascend by time. */
function mergeSamples(former: readonly Sample[], changes: readonly Change[]): Sample[] {
  const merged: Sample[] = [];
  let at = 0;
  for (const { id, entry: value } of changes) {
    while (at < former.length && former[at]!.time <= id.time) merged.push(former[at++]!);
    if (merged.at(-1)?.time === id.time) merged.pop();
    if (value !== undefined) merged.push({ time: id.time, value });
  }
  return merged.concat(former.slice(at));
}
