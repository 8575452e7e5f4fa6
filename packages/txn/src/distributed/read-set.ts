/**
 * Records what one attempt has read, and validates that all of it was true at a single instant.
 *
 * - An existing key is valid if it has the same version before and after that instant.
 * - Absent keys have no version, and neither do the gaps between the results of a range or an index
 *   query. They are read once before the instant and once after it. A key could be created and
 *   deleted between those two passes, so the "guards" must also be unchanged around them. The
 *   guards are the versions that every deletion of a key or of an index entry changes
 *   (deletions.ts).
 *
 * A changed version is not yet a conflict. The key may hold an intent that will be rolled back, or
 * have the same value again. Validation throws `Changed`, and `refresh` then compares the values.
 */

import type { Entry } from '@ds/kv';
import type { IndexPosition, IndexScan } from '@ds/kv/intents';
import { hasCode, LockNames } from '@ds/kv/internal';
import {
  type Change,
  type IndexRow,
  mergeRows,
  type Row,
  type Scan,
  scannedSpan,
  type Value,
} from '../attempt.ts';
import type { TxnError } from '../errors.ts';
import {
  ALL_KEYS,
  bytesOfKey,
  inSpan,
  type Key,
  keyError,
  keyOfBytes,
  type Span,
} from '../keys.ts';
import type { Protocol } from './context.ts';
import { isReserved } from './format.ts';
import type { Cell, SentIntent } from './intents.ts';
import { inParallel } from './store.ts';

/** The key no longer has the version that the attempt knows. */
export class Changed extends Error {
  readonly key: Key;

  constructor(key: Key) {
    super('a key has changed');
    this.key = key;
  }
}

/**
 * Thrown when concurrent deletions spoiled every round of a validation. It is not a conflict: the
 * values that the attempt read may still be current.
 */
export class Disturbed extends Error {
  constructor() {
    super('deletions kept disturbing the validation of ranges, queries or absent keys');
  }
}

export function conflict(keys: Key[], cause = 'another transaction wrote first'): TxnError {
  return keyError(
    'TXN_CONFLICT',
    cause,
    keys.filter((key) => !isReserved(key)),
  );
}

export function isSameValue(a: Value, b: Value): boolean {
  if (a === undefined || b === undefined) return a === b;
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}

interface ScannedRange {
  readonly requested: Span;
  /** The part of `requested` that determined the result. */
  readonly span: Span;
  /** The keys that the scan met. */
  readonly keys: ReadonlySet<Key>;
}

interface ScannedIndex {
  readonly scan: IndexScan;
  readonly reverse: boolean;
  /**
   * Whether an index position is within the part that the query depends on. A query that reached
   * its limit does not depend on positions after its last result.
   */
  covers(position: Key): boolean;
  /** The positions at which the query met a committed record. */
  readonly positions: ReadonlySet<Key>;
}

type Sent = ReadonlyMap<Key, SentIntent>;

const INDEX_PAGE_ENTRIES = 1000;
const MAX_VALIDATIONS = 3;

export class ReadSet {
  /** Also has the keys that are only written, once the commit has loaded them. */
  readonly cells: Map<Key, Cell> = new Map();
  /** The keys on whose values the attempt's result depends. */
  readonly observed: Set<Key> = new Set();
  /** The key that `rejectPhantoms` has rejected. */
  phantom: Key | undefined;
  readonly #protocol: Protocol;
  readonly #signal: AbortSignal;
  readonly #onObserve: (key: Key) => void;
  readonly #loads = new Map<Key, Promise<Cell>>();
  readonly #ranges: ScannedRange[] = [];
  readonly #queries: ScannedIndex[] = [];
  /** The key whose read began after all others had ended, if there is one. */
  #last: Key | undefined;

  constructor(protocol: Protocol, signal: AbortSignal, onObserve: (key: Key) => void) {
    this.#protocol = protocol;
    this.#signal = signal;
    this.#onObserve = onObserve;
  }

  get hasGaps(): boolean {
    return this.#ranges.length > 0 || this.#queries.length > 0;
  }

  /**
   * The key ranges and index intervals that other writers must avoid if a retry is to succeed.
   * @param isIgnored whether writers have already ignored a claim, as those without the index's
   * function do with a claim on an interval. All keys are then claimed in place of an interval.
   */
  spans(isIgnored = false): Span[] {
    if (this.phantom === undefined) return this.#ranges.map(({ span }) => span);
    const intervals = this.#queries.map(({ scan: { index, interval } }) =>
      interval && !isIgnored ? LockNames.entries(index, interval) : ALL_KEYS,
    );
    return [...this.#ranges.map(({ requested }) => requested), ...intervals];
  }

  /** The lock names of the writes that change the guards. */
  guardSpans(): Span[] {
    const indexes = this.#queries.map(({ scan }) => LockNames.entries(scan.index));
    return [LockNames.allDeletes(), ...indexes];
  }

  load(key: Key, found?: Entry): Promise<Cell> {
    let load = this.#loads.get(key);
    if (load !== undefined) return load;
    this.#last = this.#loads.size === this.cells.size ? key : undefined;
    load = this.#protocol.intents.read(bytesOfKey(key), this.#signal, found).then((cell) => {
      this.cells.set(key, cell);
      return cell;
    });
    this.#loads.set(key, load);
    return load;
  }

  observe(key: Key): void {
    this.observed.add(key);
    this.#onObserve(key);
  }

  async range(scan: Scan, writes: readonly Change[]): Promise<Row[]> {
    const keys = new Set<Key>();
    const stored: Row[] = [];
    // A pending delete hides a stored row.
    const enough = scan.limit + writes.filter(([, value]) => value === undefined).length;
    let skipped = 0;
    const wanted = (): number => Math.max(enough - stored.length, skipped);
    const pages = this.#protocol.store.pages(scan.span, this.#signal, scan.reverse, wanted);
    for await (const page of pages) {
      const all = page.map((entry) => ({ key: keyOfBytes(entry.key), entry }));
      const entries = all.filter(({ key }) => !isReserved(key));
      skipped += all.length - entries.length;
      await inParallel(entries, ({ key, entry }) => this.load(key, entry));
      for (const { key } of entries) {
        const { value } = this.cells.get(key)!;
        keys.add(key);
        if (value !== undefined) stored.push([key, value]);
      }
      if (stored.length >= enough) break;
    }
    const rows = mergeRows(stored, writes.values(), scan);
    const span = scannedSpan(scan, rows);
    for (const key of keys) if (inSpan(key, span)) this.observe(key);
    this.#ranges.push({ requested: scan.span, span, keys });
    return rows;
  }

  async query(
    scan: IndexScan,
    { limit, reverse }: Pick<Scan, 'limit' | 'reverse'>,
    writes: ReadonlyMap<Key, Value>,
  ): Promise<IndexRow[]> {
    const met: [position: Key, key: Key][] = [];
    const positions = new Set<Key>();
    const found: [position: Key, row: IndexRow][] = [];
    for await (const page of this.#indexPages(scan, reverse, limit)) {
      await inParallel(page, (entry) => this.load(keyOfBytes(entry.key)));
      for (const entry of page) {
        const [key, position] = [keyOfBytes(entry.key), keyOfBytes(entry.position)];
        const { value } = this.cells.get(key)!;
        met.push([position, key]);
        // The entry may be that of an intent's other value.
        if (!positionsOf(scan, key, value).includes(position)) continue;
        positions.add(position);
        if (!writes.has(key)) found.push([position, [key, value!, entry.indexKey]]);
      }
      if (found.length >= limit) break;
    }
    for (const [key, value] of writes) {
      for (const { position, indexKey } of value ? scan.entriesOf(bytesOfKey(key), value) : [])
        found.push([keyOfBytes(position), [key, value!, indexKey]]);
    }
    const precedes = (a: Key, b: Key): boolean => (reverse ? a > b : a < b);
    const rows = found.sort(([a], [b]) => (precedes(a, b) ? -1 : 1)).slice(0, limit);
    const end = rows.length < limit ? undefined : rows.at(-1)![0];
    const covers = (position: Key): boolean => end === undefined || !precedes(end, position);
    for (const [position, key] of met) if (covers(position)) this.observe(key);
    this.#queries.push({ scan, reverse, covers, positions });
    return rows.map(([, row]) => row);
  }

  async *#indexPages(scan: IndexScan, reverse: boolean, wanted: number) {
    let after: Uint8Array | undefined;
    for (let size = wanted; ; size *= 2) {
      const limit = Math.min(size, INDEX_PAGE_ENTRIES);
      const page = await scan.read({ after, limit, reverse, signal: this.#signal });
      yield page;
      if (page.length < limit) return;
      after = page.at(-1)!.position;
    }
  }

  /**
   * Reads keys again, and waits for their intents. The attempt must have none of its own.
   * @throws {TxnError} `TXN_CONFLICT` if the attempt has seen another value
   */
  async refresh(keys: readonly Key[]): Promise<void> {
    this.#last = undefined;
    await inParallel(keys, async (key) => {
      const known = this.cells.get(key);
      const cell = await this.#protocol.intents.read(bytesOfKey(key), this.#signal);
      if (this.observed.has(key) && !isSameValue(known!.value, cell.value)) throw conflict([key]);
      this.cells.set(key, cell);
    });
  }

  /** Rejects a known value that a range or query should have returned, and did not. */
  rejectPhantoms(): void {
    if (!this.hasGaps) return;
    for (const [key, { value }] of this.cells) {
      if (value === undefined) continue;
      const isMissed =
        this.#ranges.some(({ span, keys }) => inSpan(key, span) && !keys.has(key)) ||
        this.#queries.some(({ scan, covers, positions }) =>
          positionsOf(scan, key, value).some((each) => covers(each) && !positions.has(each)),
        );
      if (!isMissed) continue;
      this.phantom = key;
      throw conflict([key]);
    }
  }

  /**
   * Throws `TXN_CORRUPT` if a query missed the record `key` because the index permanently lacks its
   * entry, in which case no retry would help. It reads the index again. If the entry is still
   * missing and the record's version has not changed, no concurrent write can explain that.
   */
  async rejectMissingEntry(key: Key): Promise<void> {
    const { value, version } = this.cells.get(key)!;
    for (const { scan, reverse, covers, positions } of this.#queries) {
      const expected = positionsOf(scan, key, value);
      const missing = new Set(expected.filter((each) => covers(each) && !positions.has(each)));
      if (missing.size === 0) continue;
      for await (const page of this.#indexPages(scan, reverse, positions.size + 1)) {
        const found = page.map(({ position }) => keyOfBytes(position));
        for (const position of found) missing.delete(position);
        if (missing.size === 0 || !found.every(covers)) break;
      }
      if (missing.size === 0) continue;
      const entry = await this.#protocol.store.get(bytesOfKey(key), this.#signal);
      if (entry?.version !== version) return;
      const cause = `the index '${scan.index}' lacks an entry that its function returns`;
      const remedy = 'use the function that it was built with, or drop and build the index';
      throw keyError('TXN_CORRUPT', cause, [key], remedy);
    }
  }

  /**
   * Whether validating `keys` needs the guard `DELETIONS`. Ranges always do. A single absent key
   * without an index query does not, because its read can itself serve as the validated instant.
   */
  needsDeletions(keys: readonly Key[]): boolean {
    return this.#ranges.length > 0 || this.absent(keys).length > (this.hasGaps ? 0 : 1);
  }

  absent(keys: readonly Key[]): Key[] {
    return keys.filter((key) => this.cells.get(key)!.version === undefined);
  }

  /** Validates an attempt without writes. Its last read can serve as the instant. */
  validateReadOnly(): Promise<void> {
    const keys = [...this.observed];
    const earlier = keys.filter((key) => key !== this.#last);
    const isSimple = !this.hasGaps && earlier.length < keys.length;
    if (isSimple && this.absent(earlier).length === 0) return this.checkKeys(earlier);
    return this.validate(keys, new Map());
  }

  /**
   * Validates that `keys`, the ranges and the queries all had the values that the attempt read, at
   * one instant during this call. Throws `Changed` or `Disturbed` otherwise.
   * @param sent the attempt's own intents. They are validated too, because a put outside any
   * transaction may have overwritten one.
   */
  async validate(keys: readonly Key[], sent: Sent): Promise<void> {
    const absent = this.absent(keys);
    const isGuarded = this.hasGaps || absent.length > 1;
    let guards = await this.readGuards(keys);
    for (let round = 0; round < MAX_VALIDATIONS; round += 1) {
      await this.checkRanges(sent);
      await this.checkQueries(sent);
      await this.checkKeys(absent);
      // The instant is here.
      const unchecked = new Set([...keys, ...this.intentsToCheck(sent)]);
      if (!isGuarded) for (const key of absent) unchecked.delete(key);
      for (const key of await this.checkRanges(sent)) unchecked.delete(key);
      await this.checkQueries(sent);
      await this.checkKeys([...unchecked], sent);
      const before = guards;
      guards = await this.readGuards(keys);
      if (guards === before) return;
    }
    throw new Disturbed();
  }

  intentsToCheck(sent: Sent): Iterable<Key> {
    return sent.keys();
  }

  async readGuards(keys: readonly Key[]): Promise<string> {
    const guards = await Promise.all([
      this.needsDeletions(keys) && this.#protocol.deletions.version(this.#signal),
      ...this.#queries.map(({ scan }) => scan.removals(this.#signal)),
    ]);
    return JSON.stringify(guards);
  }

  checkKeys(keys: readonly Key[], sent?: Sent): Promise<void> {
    return inParallel(keys, async (key) => {
      const entry = await this.#protocol.store.get(bytesOfKey(key), this.#signal);
      if (entry?.version !== (sent?.get(key) ?? this.cells.get(key)!).version)
        throw new Changed(key);
    });
  }

  /** Returns the keys that it found unchanged. */
  async checkRanges(sent: Sent): Promise<Key[]> {
    const unchanged: Key[] = [];
    await inParallel(this.#ranges, async ({ span }) => {
      for await (const page of this.#protocol.store.pages(span, this.#signal)) {
        for (const { key: bytes, version } of page) {
          const key = keyOfBytes(bytes);
          if (isReserved(key)) continue;
          if (version !== (sent.get(key) ?? this.cells.get(key))?.version) throw new Changed(key);
          unchanged.push(key);
        }
      }
    });
    return unchanged;
  }

  /** Every entry must belong to a record whose version is checked. */
  checkQueries(sent: Sent): Promise<void> {
    return inParallel(this.#queries, async ({ scan, reverse, covers, positions }) => {
      for await (const page of this.#indexPages(scan, reverse, positions.size + 1)) {
        for (const entry of page) {
          if (!covers(keyOfBytes(entry.position))) return;
          const key = keyOfBytes(entry.key);
          if (!this.observed.has(key) && !sent.has(key)) throw new Changed(key);
        }
      }
    });
  }

  /** All stored entries of a scan. */
  async entriesOf(scan: IndexScan): Promise<IndexPosition[]> {
    const entries: IndexPosition[] = [];
    for await (const page of this.#indexPages(scan, false, 8)) entries.push(...page);
    return entries;
  }
}

/**
 * The positions of a record's entries in the scanned index. Empty if the index function rejects the
 * value, because such a value is stored without index entries.
 */
function positionsOf(scan: IndexScan, key: Key, value: Value): Key[] {
  try {
    const entries = value ? scan.entriesOf(bytesOfKey(key), value) : [];
    return entries.map(({ position }) => keyOfBytes(position));
  } catch (error) {
    if (hasCode(error, 'KV_INVALID_VALUE')) return [];
    throw error;
  }
}
