/**
 * Reads pages of records and, with `follow`, waits for new ones.
 *
 * Each page is read synchronously, so it is internally consistent. The reader yields to the event
 * loop between pages, and holds only a cursor there.
 */
import { offAbort, onAbort } from '@ds/internal';
import type { Reader } from '@ds/storage';
import type { Yielder } from '@ds/storage/internal';
import { ahead, closed, lostCursor, removed, retained } from '../errors.ts';
import { DELETED, type JournalRecord, type ReadOptions } from '../journal.ts';
import type { AppendNotifier, Topic, Waiter } from './append-notifier.ts';
import type { JournalEnd } from './appender.ts';
import { batchesFrom, positionOf, type Run, runsAt } from './batch.ts';
import { forgottenIn } from './delete-stream.ts';
import { isLostPosition } from './lost-positions.ts';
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

/** State shared by all readers of a journal. */
export interface Source {
  readonly store: Reader;
  readonly notifier: AppendNotifier;
  readonly yielder: Yielder;
  /** The last record that may be read. */
  end(): JournalEnd;
  /** Approximate page size limit. @default 1 MiB */
  readonly maxPageBytes?: number | undefined;
  /** Streams that are being purged, with the position before which their records are deleted. */
  readonly deleted: ReadonlyMap<string, number>;
  isClosed(): boolean;
}

type Page = readonly JournalRecord[];

/** A reader's cursor as plain data, from which another reader can resume. */
export interface ReadCursor {
  /** Exclusive bounds of the unread range, as versions or positions. */
  readonly after: number | undefined;
  readonly before: number;
  /** Removal watermarks at the start of the read. Those removals are not errors. */
  readonly known: Gaps | undefined;
  /** Without `follow`: the last position at the start of the read. */
  readonly until: number | undefined;
  /**
   * When a single stream is read, the id of that stream's index list. The id changes if the stream
   * is deleted and created again, which lets the reader notice.
   */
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
  #isCursorChecked = false;

  /** @param place the cursor of a previous reader with the same options */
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

  /** Returns the cursor after `last`, which defaults to the last record yielded. */
  place(last?: JournalRecord): ReadCursor {
    if (last !== undefined) this.#pass(last);
    const [after, before, known] = [this.#after, this.#before, this.#known];
    return { after, before, known, until: this.#until, list: this.#list };
  }

  async next(): Promise<IteratorResult<Page>> {
    try {
      while (!this.#ended) {
        const turn = this.#source.yielder.due(64);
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

  /** Yields the existing pages synchronously. The caller must bound the work. */
  *pagesNow(): Iterable<Page> {
    for (let isEnd = false; !isEnd;) {
      const next = this.#page();
      this.#left -= next.page.length;
      isEnd = next.isEnd;
      yield next.page;
    }
  }

  /** Ends the read, even while it waits for records. */
  async return(): Promise<IteratorResult<Page>> {
    this.#ended = true;
    this.#waiter?.wake();
    return { done: true, value: undefined };
  }

  /** Reads the next page. It can be empty before the end, if all its records were deleted. */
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
    // The tombstone of an earlier deletion is kept, because readers must still see it.
    return page.filter(({ type, stream, position }) => {
      return type === DELETED || position >= (deleted.get(stream) ?? 0);
    });
  }

  #records(until: number, end: JournalEnd): Iterable<Run> {
    const { stream, category } = this.#options;
    if (stream !== undefined) return this.#ofStream(stream, until);
    const { sinceMs } = this.#options;
    if (!this.#isCursorChecked) this.#checkCursor(end);
    if (sinceMs !== undefined && this.#after === undefined) this.#beginAt(sinceMs, end);
    if (category !== undefined) return this.#ofCategory(category, until, end);
    this.#checkKept(end);
    return this.#ofAll(until);
  }

  /** Only the caller's cursor can be that of a lost record. A seek by time may end in a gap. */
  #checkCursor(end: JournalEnd): void {
    const { after = 0 } = this.#options;
    if (after > end.position || isLostPosition(this.#source.store, after)) throw lostCursor(after);
    this.#isCursorChecked = true;
  }

  /** Seeks to a time. Records removed before the read began are not an error here. */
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

  /**
   * Throws `JOURNAL_REMOVED` if records that this reader still needs have been removed. A read
   * without `after` starts at the oldest retained record, so only removals since its start count.
   */
  #checkKept({ removed, forgotten }: Readonly<Gaps>): void {
    const after = this.#after ?? 0;
    this.#known ??= { removed: this.#after === undefined ? removed : 0, forgotten: 0 };
    // A reader at the very beginning does not need the expired tombstones.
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
      // A record can be missing while a deleted stream is being purged.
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

  /** Resolves after a relevant append or on `return`. Rejects on abort or close. */
  async #waitForAppend(): Promise<void> {
    const { notifier } = this.#source;
    const { signal } = this.#options;
    let abort = (): void => {};
    try {
      await new Promise<void>((wake, fail) => {
        this.#waiter = { topic: this.#topic, wake, fail };
        abort = () => fail(signal!.reason);
        onAbort(signal, abort);
        notifier.add(this.#waiter);
      });
    } finally {
      offAbort(signal, abort);
      if (this.#waiter !== undefined) notifier.remove(this.#waiter);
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

/** The first `most` records of a run, in read order. */
function firstOf({ batch, from, to }: Run, most: number, reverse = false): Run {
  if (to - from < most) return { batch, from, to };
  return reverse ? { batch, from: to - most + 1, to } : { batch, from, to: from + most - 1 };
}

/** A version or position with its timestamp. */

interface TimedNumber {
  readonly number: number;
  readonly recordedAt: number;
}

/**
 * Binary search by timestamp, which is monotonic. Returns the first number in [from, to) whose
 * record is not older than `sinceMs`, or `to` if there is none.
 * @param next returns the first record at or after a number, if any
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
