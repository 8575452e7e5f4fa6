/**
 * Reads pages of records, and then waits for more where the reader follows.
 *
 * A page is read in one go, so it is consistent in itself. Between two pages others have their
 * turn, however short their waiting. Nothing is held between pages but a place in the order.
 */
import { offAbort, onAbort } from '@ds/internal';
import type { Reader } from '@ds/storage';
import type { Pace } from '@ds/storage/engine';
import { ahead, closed, removed, retained } from '../errors.ts';
import { DELETED, type JournalRecord, type ReadOptions } from '../journal.ts';
import type { AppendNotifier, Topic, Waiter } from './append-notifier.ts';
import type { JournalEnd } from './appender.ts';
import { batchesFrom, positionOf, type Run, runsAt } from './batch.ts';
import { forgottenIn } from './delete-stream.ts';
import {
  addressesIn,
  CATEGORY,
  type Gaps,
  type PositionList,
  readList,
  STREAM,
} from './stream-index.ts';

const MAX_PAGE_RECORDS = 1_000;
const MAX_PAGE_BYTES = 2 ** 20;

/** What readers share. */
export interface Source {
  readonly store: Reader;
  readonly notifier: AppendNotifier;
  readonly pace: Pace;
  /** The last record that may be read. */
  end(): JournalEnd;
  /** About how large a page gets. @default 1 MiB */
  readonly maxPageBytes?: number | undefined;
  /** Streams whose records before a position are gone. */
  readonly deleted: ReadonlyMap<string, number>;
  isClosed(): boolean;
}

type Page = readonly JournalRecord[];

/** Where a reader is, as plain data: another one can go on from there. */
export interface ReadCursor {
  /** What is still wanted lies between these two, a version or a position each. */
  readonly after: number | undefined;
  readonly before: number;
  /** What was gone before the reading began, and does not matter to it. */
  readonly known: Gaps | undefined;
  /** For who does not follow: the last position when the reading began. */
  readonly until: number | undefined;
  /** For a stream: which of those that had the name. */
  readonly list: number | undefined;
}

export class PageReader implements AsyncIterableIterator<Page> {
  readonly #source: Source;
  readonly #options: ReadOptions;
  readonly #topic: Topic;
  /** See {@link ReadCursor}. */
  #after: number | undefined;
  #before: number;
  #known: Gaps | undefined;
  #until: number | undefined;
  #list: number | undefined;
  #left: number;
  #waiter: Waiter | undefined;
  #ended = false;

  /** @param place where a reader of the same options was */
  constructor(source: Source, options: ReadOptions, place?: ReadCursor) {
    const { stream, category, limit } = options;
    const { after, before = Number.MAX_SAFE_INTEGER } = place ?? options;
    this.#source = source;
    this.#options = options;
    this.#after = after;
    this.#before = before;
    this.#known = place?.known && { ...place.known };
    this.#until = place?.until;
    this.#list = place?.list;
    this.#left = limit ?? Number.POSITIVE_INFINITY;
    if (stream !== undefined) this.#topic = `stream ${stream}`;
    else this.#topic = category === undefined ? 'all' : `category ${category}`;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** @param last the last record that counts as read. @default the last one that was given */
  place(last?: JournalRecord): ReadCursor {
    if (last !== undefined) this.#pass(last);
    const [after, before, known] = [this.#after, this.#before, this.#known];
    return { after, before, known, until: this.#until, list: this.#list };
  }

  async next(): Promise<IteratorResult<Page>> {
    try {
      while (!this.#ended) {
        const turn = this.#source.pace.due(64);
        if (turn !== undefined) await turn;
        if (this.#ended) break;
        const { page, isEnd } = this.#page();
        this.#left -= page.length;
        if (page.length > 0) return { done: false, value: page };
        if (!isEnd) continue;
        if (!this.#options.follow || this.#left === 0) break;
        await this.#waitForAppend();
      }
    } catch (error) {
      this.#ended = true;
      throw error;
    }
    return this.return();
  }

  /** Ends the reading, also while it waits for records. */
  async return(): Promise<IteratorResult<Page>> {
    this.#ended = true;
    this.#waiter?.wake();
    return { done: true, value: undefined };
  }

  /** The next records. Without any, and not at the end, it has only passed over deleted ones. */
  #page(): { page: Page; isEnd: boolean } {
    this.#options.signal?.throwIfAborted();
    if (this.#source.isClosed()) throw closed();
    const end = this.#source.end();
    if (!this.#options.follow) this.#until ??= end.position;
    const { maxPageBytes: maxBytes = MAX_PAGE_BYTES } = this.#source;
    const page: JournalRecord[] = [];
    let bytes = 0;
    let left = Math.min(this.#left, MAX_PAGE_RECORDS);
    if (left === 0) return { page, isEnd: true };
    for (const run of this.#records(this.#until ?? end.position, end)) {
      const { batch, from, to } = firstOf(run, left, this.#options.reverse);
      const records = batch.read(from, to);
      if (this.#options.reverse) records.reverse();
      for (const record of records) page.push(record);
      for (let index = from; index <= to; index += 1) bytes += batch.sizeAt(index);
      left -= records.length;
      this.#pass(records[records.length - 1]!);
      if (left === 0 || bytes >= maxBytes) break;
    }
    const isEnd = left > 0 && bytes < maxBytes;
    return { page: this.#withoutDeleted(page), isEnd };
  }

  #pass({ version, position }: JournalRecord): void {
    const number = this.#options.stream === undefined ? position : version;
    if (this.#options.reverse) this.#before = number;
    else this.#after = number;
  }

  #withoutDeleted(page: Page): Page {
    const { deleted } = this.#source;
    if (deleted.size === 0) return page;
    // What told of an earlier deletion stays where it is: a reader has to see it either way.
    return page.filter(({ type, stream, position }) => {
      return type === DELETED || position >= (deleted.get(stream) ?? 0);
    });
  }

  #records(until: number, end: JournalEnd): Iterable<Run> {
    const { stream, category } = this.#options;
    if (stream !== undefined) return this.#ofStream(stream, until);
    const { sinceMs } = this.#options;
    if (sinceMs !== undefined && this.#after === undefined) this.#beginAt(sinceMs, end);
    const after = this.#after ?? 0;
    if (after > end.position) throw ahead(`the journal ends at position ${end.position}`, after);
    if (category !== undefined) return this.#ofCategory(category, until, end);
    this.#checkKept(end);
    return this.#ofAll(until);
  }

  /** Old records that are gone do not matter to who asks for newer ones. */
  #beginAt(sinceMs: number, end: JournalEnd): void {
    const { store } = this.#source;
    const { position } = end;
    this.#known = { ...end };
    const first = firstSince(sinceMs, { from: 1, to: position + 1 }, (number) => {
      for (const { batch, from } of batchesFrom(store, number, position)) {
        return { number: batch.positionAt(from), recordedAt: batch.recordedAt };
      }
      return undefined;
    });
    this.#after = first - 1;
  }

  /** Without `after`, the reader takes what is kept when it begins, and all that comes behind. */
  #checkKept({ removed, forgotten }: Readonly<Gaps>): void {
    const after = this.#after ?? 0;
    this.#known ??= { removed: this.#after === undefined ? removed : 0, forgotten: 0 };
    // Who has seen nothing yet need not hear of what was deleted.
    if (after === 0) this.#known.forgotten = forgotten;
    if (removed > this.#known.removed && after < removed) throw retained(removed);
    if (forgotten > this.#known.forgotten && after < forgotten) throw retained(forgotten);
  }

  #ofAll(until: number): Iterable<Run> {
    const last = Math.min(this.#before - 1, until);
    const { reverse } = this.#options;
    return batchesFrom(this.#source.store, (this.#after ?? 0) + 1, last, reverse);
  }

  *#ofCategory(category: string, until: number, end: JournalEnd): Iterable<Run> {
    const { store } = this.#source;
    const list = readList(store, CATEGORY, category);
    this.#checkKept(list ?? { removed: 0, forgotten: forgottenIn(store, category, end) });
    if (list === undefined) return;
    const before = Math.min(this.#before, until + 1);
    const part = { after: this.#after ?? 0, before, reverse: this.#options.reverse ?? false };
    for (const run of runsAt(store, addressesIn(store, CATEGORY, list, part))) {
      // Absent while a deleted stream is being cleared away.
      if (run !== undefined) yield run;
    }
  }

  *#ofStream(stream: string, until: number): Iterable<Run> {
    const { store } = this.#source;
    const list = readList(store, STREAM, stream);
    if (this.#list !== undefined && this.#list !== list?.id) throw removed(stream);
    this.#list = list?.id;
    const length = list?.length ?? 0;
    const seen = this.#after ?? 0;
    if (seen > length) throw ahead(`the stream '${stream}' has version ${length}`, seen, stream);
    if (list === undefined) return;
    this.#after ??= this.#firstVersion(list) - 1;
    if (this.#after < list.removed) throw removed(stream);
    const { reverse = false } = this.#options;
    const part = { after: this.#after, before: this.#before, reverse };
    for (const run of runsAt(store, upTo(until, addressesIn(store, STREAM, list, part), reverse))) {
      if (run === undefined) throw removed(stream);
      yield run;
    }
  }

  #firstVersion(list: PositionList): number {
    const { sinceMs } = this.#options;
    if (sinceMs === undefined) return list.removed + 1;
    const { store } = this.#source;
    return firstSince(sinceMs, { from: list.removed + 1, to: list.length + 1 }, (number) => {
      const part = { after: number - 1, before: number + 1, reverse: false };
      const [run] = runsAt(store, addressesIn(store, STREAM, list, part));
      return run && { number, recordedAt: run.batch.recordedAt };
    });
  }

  /** Resolves when there may be more, when the caller has enough, or rejects. */
  async #waitForAppend(): Promise<void> {
    const { notifier: arrivals } = this.#source;
    const { signal } = this.#options;
    let abort = (): void => {};
    try {
      await new Promise<void>((wake, fail) => {
        this.#waiter = { topic: this.#topic, wake, fail };
        abort = () => fail(signal!.reason);
        onAbort(signal, abort);
        arrivals.add(this.#waiter);
      });
    } finally {
      offAbort(signal, abort);
      if (this.#waiter !== undefined) arrivals.remove(this.#waiter);
      this.#waiter = undefined;
    }
  }
}

function* upTo(until: number, places: Iterable<number>, reverse: boolean): Iterable<number> {
  for (const place of places) {
    if (positionOf(place) <= until) yield place;
    else if (!reverse) return;
  }
}

/** The records of a run that come first, at most so many. */
function firstOf({ batch, from, to }: Run, most: number, reverse = false): Run {
  if (to - from < most) return { batch, from, to };
  return reverse ? { batch, from: to - most + 1, to } : { batch, from, to: from + most - 1 };
}

/** Finds where a time begins: the times of records grow with their numbers, so halving finds it. */

interface TimedNumber {
  readonly number: number;
  readonly recordedAt: number;
}

/**
 * The first number of [from, to) whose record is not older than `sinceMs`; `to` when all are.
 * @param next the first record at a number or behind it, if there is one
 */
function firstSince(
  sinceMs: number,
  { from, to }: { readonly from: number; readonly to: number },
  next: (number: number) => TimedNumber | undefined,
): number {
  let [low, high] = [from, to];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    const found = next(middle);
    if (found === undefined || found.recordedAt >= sinceMs) high = middle;
    else low = found.number + 1;
  }
  return low;
}
