/**
 * Materializes one task's changelog in a `KeyValueStore`.
 *
 * Only records read from the journal enter the cache, together with their version and one whole
 * commit at a time. It therefore needs no sync and never holds uncommitted state. It is refreshed
 * on demand: for a query, a restore, a compaction or an eviction.
 *
 * Beside it, the running task keeps the indexes and timers that it has evicted. A restore deletes
 * and rebuilds those.
 *
 * Keys come from the input and may exceed a store's limit, so long ones are hashed. A stored value
 * is the comma-separated list of the entries that share its key.
 */
import { murmur3 } from '@ds/hashring/internal';
import type { Journal } from '@ds/journal';
import type { KeyValueStore, Operation } from '@ds/storage';
import { StreamsError } from '../errors.ts';
import {
  byteLength,
  type Change,
  type Commit,
  CommitReader,
  codeOf,
  missing,
  parse,
  toBytes,
  toText,
} from './format.ts';

interface Header {
  /** Identifies the job's manifest, so that the cache of another journal is discarded. */
  readonly id: string;
  readonly version: number;
  /**
   * The journal position of the changelog's record at `version`. It shows whether the cache is
   * still valid: if a failover loses records, their versions are reused, but their positions are
   * not.
   */
  readonly position?: number | undefined;
  readonly commit?: Commit | undefined;
}

export interface Replayed {
  /** The changelog's version. It exceeds that of `commit` after an unfinished commit. */
  readonly head: number;
  readonly commit: Commit | undefined;
}

/** The longest key that the cache writes. */
export const MAX_KEY_BYTES = 256;
/** Leaves room for the prefix, which holds the job's name. */
const MAX_UNHASHED_BYTES = 128;
const PAGE_ENTRIES = 512;
const DERIVED = '~';
/** How often a replay may be overtaken by retention while the changelog does not grow. */
const MAX_REPLAYS = 8;

export class StateCache {
  readonly stream: string;
  readonly #journal: Journal<unknown>;
  readonly #store: KeyValueStore;
  readonly #id: string;
  readonly #prefix: string;
  #queue: Promise<unknown> = Promise.resolve();
  /** Whether the stored header is known to describe this journal. */
  #isVerified = false;

  constructor(journal: Journal<unknown>, store: KeyValueStore, id: string, stream: string) {
    this.stream = stream;
    this.#journal = journal;
    this.#store = store;
    this.#id = id;
    this.#prefix = `\0s${stream}\0`;
  }

  get maxValueBytes(): number {
    return this.#store.maxValueBytes;
  }

  /** Applies new commits, then calls `use`. No other refresh runs until `use` has settled. */
  read<T>(signal: AbortSignal, use: (replayed: Replayed) => T | Promise<T>): Promise<T> {
    const result = this.#queue.then(async () => use(await this.refresh(signal)));
    // The caller receives the error through `result`.
    this.#queue = result.catch(() => {});
    return result;
  }

  get(map: string, key: string): unknown {
    const entries = this.#entries(slotOf(map, key).slot);
    return entries.find((entry) => entry[0] === map && entry[1] === key)?.[2];
  }

  getDerived(map: string, key: string): unknown {
    const entries = this.#entries(DERIVED + slotOf(map, key).slot);
    return entries.find((entry) => entry[0] === map && entry[1] === key)?.[2];
  }

  async writeDerived(changes: readonly Change[], signal: AbortSignal): Promise<void> {
    for (let at = 0; at < changes.length; at += PAGE_ENTRIES) {
      signal.throwIfAborted();
      await this.#store.write(this.#operations(changes.slice(at, at + PAGE_ENTRIES), DERIVED));
    }
  }

  async clearDerived(): Promise<void> {
    const prefix = toBytes(this.#prefix + DERIVED);
    const [any] = this.#store.range({ prefix, limit: 1 });
    if (any) await this.#store.write([{ type: 'deleteRange', prefix }]);
  }

  /** Yields all stored values, without holding an iterator between pages. */
  *pages(): Iterable<string[]> {
    const prefix = toBytes(`${this.#prefix}[`);
    for (let gt: Uint8Array | undefined; ;) {
      const entries = [...this.#store.range({ prefix, gt, limit: PAGE_ENTRIES })];
      if (entries.length === 0) return;
      gt = entries.at(-1)!.key;
      yield entries.map(({ value }) => toText(value));
    }
  }

  /** Rejects an encoded change that could be committed but never restored. */
  checkSize(change: string): void {
    const { maxValueBytes } = this.#store;
    if (change.length * 3 <= maxValueBytes || byteLength(change) <= maxValueBytes) return;
    const message = `a state entry must fit the store's maxValueBytes (${maxValueBytes}), got ${byteLength(change)} bytes in ${change.slice(0, 60)}...; keep less state per key, or raise the limit`;
    throw new StreamsError('STREAMS_TOO_LARGE', message);
  }

  async refresh(signal: AbortSignal): Promise<Replayed> {
    const stored = this.#store.get(toBytes(this.#prefix));
    const header = stored && parse<Header>(stored);
    let from = header?.id === this.#id ? header : undefined;
    for (let replays = 0, lastHead = 0; ; from = undefined) {
      try {
        if (from && !this.#isVerified && !(await this.#matches(from, signal))) continue;
        // After an abort, the store may belong to a reopened job.
        signal.throwIfAborted();
        if (from === undefined) await this.clear();
        this.#isVerified = true;
        return await this.#replay(from ?? { id: this.#id, version: 0 }, signal);
      } catch (error) {
        // A compaction overtook the cache, which may have missed deletions.
        if (codeOf(error) !== 'JOURNAL_REMOVED') throw error;
        const head = await this.#journal.head(this.stream);
        replays = head === lastHead ? replays + 1 : 1;
        lastHead = head;
        if (replays === MAX_REPLAYS) throw missing(this.stream, head, error);
      }
    }
  }

  /** Passes over a snapshot that the caller has written from this cache, while holding it. */
  async skipTo(version: number, position: number, commit: Commit): Promise<void> {
    const value = toBytes(JSON.stringify({ id: this.#id, version, position, commit }));
    await this.#store.write([{ type: 'put', key: toBytes(this.#prefix), value }]);
  }

  async #matches({ version, position }: Header, signal: AbortSignal): Promise<boolean> {
    const options = { stream: this.stream, after: version - 1, limit: 1, signal };
    for await (const [record] of this.#journal.read(options)) return record!.position === position;
    return false;
  }

  async clear(): Promise<void> {
    await this.#store.write([{ type: 'deleteRange', prefix: toBytes(this.#prefix) }]);
  }

  async #replay(from: Header, signal: AbortSignal): Promise<Replayed> {
    let { version: head, commit } = from;
    /** The first version read, if the replay starts without a header. */
    let first: number | undefined;
    const after = head === 0 ? undefined : head;
    const reader = new CommitReader(after);
    for await (const page of this.#journal.read({ stream: this.stream, after, signal })) {
      for (const record of page) {
        if (after === undefined) first ??= record.version;
        head = record.version;
        const next = reader.add(record);
        if (next === undefined) continue;
        commit = next.commit;
        const batch = this.#operations(next.changes);
        // Without a header, the next refresh starts over instead of trusting incomplete state.
        if (commit.snapshotVersion >= (first ?? 0)) {
          const header = { id: this.#id, version: head, position: record.position, commit };
          const value = toBytes(JSON.stringify(header));
          batch.push({ type: 'put', key: toBytes(this.#prefix), value });
        }
        signal.throwIfAborted();
        if (batch.length > 0) await this.#store.write(batch);
      }
    }
    if ((commit?.snapshotVersion ?? 1) < (first ?? 0)) {
      const message = `records of '${this.stream}' before version ${first} were removed, but hold live state; restore the journal or use another job name, and apply no retention to a job's streams`;
      throw new StreamsError('STREAMS_CORRUPT', message);
    }
    return { head, commit };
  }

  #operations(changes: readonly Change[], space = ''): Operation[] {
    const slots = new Map<string, Change[]>();
    for (const change of changes) {
      const [map, key] = change;
      const { slot, isHashed } = slotOf(map, key);
      const shared = isHashed ? (slots.get(slot) ?? this.#entries(space + slot)) : [];
      const entries = shared.filter((entry) => entry[0] !== map || entry[1] !== key);
      if (change[2] !== undefined) entries.push(change);
      slots.set(slot, entries);
    }
    return [...slots].map(([slot, entries]) => {
      const key = toBytes(this.#prefix + space + slot);
      if (entries.length === 0) return { type: 'delete', key };
      return { type: 'put', key, value: toBytes(JSON.stringify(entries).slice(1, -1)) };
    });
  }

  #entries(slot: string): Change[] {
    const value = this.#store.get(toBytes(this.#prefix + slot));
    return value ? entriesOf(toText(value)) : [];
  }
}

/** Decodes a stored value. */
export const entriesOf = (text: string): Change[] => JSON.parse(`[${text}]`) as Change[];

function slotOf(map: string, key: string): { slot: string; isHashed: boolean } {
  const text = JSON.stringify([map, key]);
  const isHashed = byteLength(text) > MAX_UNHASHED_BYTES;
  return { slot: isHashed ? `[${murmur3(text)}]` : text, isHashed };
}
