/**
 * The core's view of the log: index and term of every entry since the last compaction, and a
 * size-bounded cache of the latest entries. The driver reads evicted entries from disk.
 *
 * Invariant: the cached entries are the contiguous tail [cachedFrom, lastIndex].
 * Cost: O(1) per entry to append or trim.
 */
import { entryBytes, type LogEntry } from '../log/entry.ts';
import type { LogPosition, RecoveredLog } from '../log/raft-log.ts';
import { TermRuns } from '../log/term-runs.ts';

/** Minimum number of evicted slots before the array is copied. */
const MIN_DEAD = 32;

export class LogView {
  readonly #terms: TermRuns;
  #entries: LogEntry[] = [];
  /** Offset of the first cached entry in `#entries`. Earlier slots are evicted. */
  #head = 0;
  #cachedBytes = 0;

  constructor({ base, lastIndex, terms }: Pick<RecoveredLog, 'base' | 'lastIndex' | 'terms'>) {
    this.#terms = new TermRuns(base, lastIndex, terms);
  }

  /** Last compacted entry. */
  get baseIndex(): number {
    return this.#terms.baseIndex;
  }

  get baseTerm(): number {
    return this.#terms.baseTerm;
  }

  get lastIndex(): number {
    return this.#terms.lastIndex;
  }

  get lastTerm(): number {
    return this.#terms.lastTerm;
  }

  /** Index of the first cached entry. */
  get cachedFrom(): number {
    return this.#terms.lastIndex - (this.#entries.length - this.#head) + 1;
  }

  /** The term of the entry at `index`, or `undefined` if it is compacted or beyond the end. */
  term(index: number): number | undefined {
    return this.#terms.term(index);
  }

  /** As {@link TermRuns.lastPossibleMatch}. */
  lastPossibleMatch(index: number, term: number): LogPosition {
    return this.#terms.lastPossibleMatch(index, term);
  }

  /** The last position of each term among the entries up to `index`, oldest first. */
  *termEnds(index: number): Generator<LogPosition> {
    const { runs } = this.#terms;
    for (let i = 0; i < runs.length && runs[i]!.firstIndex <= index; i += 1) {
      const next = runs[i + 1]?.firstIndex ?? Number.POSITIVE_INFINITY;
      yield { index: Math.min(index, next - 1), term: runs[i]!.term };
    }
  }

  append(entry: LogEntry): void {
    this.#terms.append(entry.term);
    this.#entries.push(entry);
    this.#cachedBytes += entryBytes(entry);
  }

  /** Drops every entry after `index`. */
  truncateAfter(index: number): void {
    let drop = this.#terms.lastIndex - index;
    for (; drop > 0 && this.#entries.length > this.#head; drop -= 1) {
      this.#cachedBytes -= entryBytes(this.#entries.pop()!);
    }
    this.#terms.truncateAfter(index);
  }

  /** Drops every entry up to `index`, which must be in the log. */
  compact(index: number): void {
    this.#terms.compact(index);
    this.#dropCachedBefore(index + 1);
  }

  /** Drops all entries; the log restarts after `position`. */
  reset(position: LogPosition): void {
    this.#terms.reset(position);
    this.#entries = [];
    this.#head = 0;
    this.#cachedBytes = 0;
  }

  /** Drops the oldest cached entries before `index` until at most `maxBytes` are cached. */
  trim(maxBytes: number, index: number): void {
    if (this.#cachedBytes <= maxBytes) return;
    let from = this.cachedFrom;
    let bytes = this.#cachedBytes;
    for (let at = this.#head; bytes > maxBytes && from < index; at += 1, from += 1) {
      bytes -= entryBytes(this.#entries[at]!);
    }
    this.#dropCachedBefore(from);
  }

  /**
   * The cached entries from `first` to `last`: at least one, and no more than fit in `maxBytes`;
   * `undefined` when `first` is no longer cached.
   */
  slice(first: number, last: number, maxBytes: number): LogEntry[] | undefined {
    const from = this.cachedFrom;
    if (first < from || first > this.lastIndex) return undefined;
    const start = this.#head + first - from;
    const stop = Math.min(this.#entries.length, start + last - first + 1);
    let end = this.#cachedBytes <= maxBytes ? stop : start;
    for (let bytes = 0; end < stop; end += 1) {
      bytes += entryBytes(this.#entries[end]!);
      if (bytes > maxBytes && end > start) break;
    }
    return this.#entries.slice(start, end);
  }

  /** The bytes of the cached entries from `first` to `last`. */
  bytesBetween(first: number, last: number): number {
    const offset = this.#head - this.cachedFrom;
    return this.#bytesOf(offset + Math.max(first, this.cachedFrom), offset + last + 1);
  }

  #bytesOf(start: number, end: number): number {
    let bytes = 0;
    for (let at = start; at < end; at += 1) bytes += entryBytes(this.#entries[at]!);
    return bytes;
  }

  #dropCachedBefore(index: number): void {
    const cached = this.#entries.length - this.#head;
    const drop = Math.min(index - this.cachedFrom, cached);
    if (drop <= 0) return;
    this.#head += drop;
    // When most entries are dropped, as in a compaction, summing the remaining ones is cheaper.
    if (drop * 2 > cached) this.#cachedBytes = this.#bytesOf(this.#head, this.#entries.length);
    else this.#cachedBytes -= this.#bytesOf(this.#head - drop, this.#head);
    // Copy only once half of the array is evicted, for amortized O(1) per entry.
    if (this.#head >= MIN_DEAD && this.#head * 2 >= this.#entries.length) {
      this.#entries = this.#entries.slice(this.#head);
      this.#head = 0;
    }
  }
}
