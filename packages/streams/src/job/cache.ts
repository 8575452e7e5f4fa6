/**
 * Materializes one task's changelog in a `KeyValueStore`.
 *
 * Only records read from the journal enter the cache, together with their version and one whole
 * commit at a time. It therefore needs no sync and never holds uncommitted state. It is refreshed
 * on demand: for a query, a restore or a compaction.
 */
import type { Journal } from '@ds/journal';
import type { KeyValueStore, Operation } from '@ds/storage';
import { type Change, type Commit, codeOf, corrupt, parse, toBytes, unpack } from './format.ts';

interface Header {
  /** Identifies the job's manifest, so that the cache of another journal is discarded. */
  readonly id: string;
  readonly version: number;
  readonly commit?: Commit;
}

const PAGE_ENTRIES = 512;

export class StateCache {
  readonly stream: string;
  readonly #journal: Journal<unknown>;
  readonly #store: KeyValueStore;
  readonly #id: string;
  readonly #prefix: string;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(journal: Journal<unknown>, store: KeyValueStore, id: string, stream: string) {
    this.stream = stream;
    this.#journal = journal;
    this.#store = store;
    this.#id = id;
    this.#prefix = `\0s${stream}\0`;
  }

  /** Applies new commits, then calls `use`. No other refresh runs until `use` has settled. */
  read<T>(signal: AbortSignal, use: (header: Header) => T | Promise<T>): Promise<T> {
    const result = this.#queue.then(async () => use(await this.refresh(signal)));
    // The caller receives the error through `result`.
    this.#queue = result.catch(() => {});
    return result;
  }

  get(map: string, key: string): unknown {
    const value = this.#store.get(this.#key(map, key));
    return value && parse<Change>(value)[2];
  }

  /** Yields all entries as encoded {@link Change}s, without holding an iterator between pages. */
  *pages(): Iterable<Uint8Array[]> {
    const prefix = toBytes(`${this.#prefix}[`);
    for (let gt: Uint8Array | undefined; ; ) {
      const entries = [...this.#store.range({ prefix, gt, limit: PAGE_ENTRIES })];
      if (entries.length === 0) return;
      gt = entries.at(-1)!.key;
      yield entries.map(({ value }) => value);
    }
  }

  async refresh(signal: AbortSignal): Promise<Header> {
    const stored = this.#store.get(toBytes(this.#prefix));
    const header = stored && parse<Header>(stored);
    for (let from = header?.id === this.#id ? header : undefined; ; from = undefined) {
      try {
        return await this.#replay(from ?? (await this.clear()), signal);
      } catch (error) {
        // A compaction overtook the cache, which may have missed deletions.
        if (codeOf(error) !== 'JOURNAL_REMOVED') throw error;
      }
    }
  }

  async clear(): Promise<Header> {
    await this.#store.write([{ type: 'deleteRange', prefix: toBytes(this.#prefix) }]);
    return { id: this.#id, version: 0 };
  }

  async #replay(from: Header, signal: AbortSignal): Promise<Header> {
    let header = from;
    let batch: Operation[] = [];
    const after = from.version === 0 ? undefined : from.version;
    for await (const page of this.#journal.read({ stream: this.stream, after, signal })) {
      for (const record of page) {
        if (record.type !== 'commit') {
          for (const change of unpack<Change>('state', record)) batch.push(this.#operation(change));
          continue;
        }
        const commit = record.data as Commit | null;
        if (!Array.isArray(commit?.cursors)) throw corrupt(record);
        header = { id: this.#id, version: record.version, commit };
        const value = toBytes(JSON.stringify(header));
        batch.push({ type: 'put', key: toBytes(this.#prefix), value });
        await this.#store.write(batch);
        batch = [];
      }
    }
    return header;
  }

  #operation(change: Change): Operation {
    const key = this.#key(change[0], change[1]);
    if (change.length < 3) return { type: 'delete', key };
    return { type: 'put', key, value: toBytes(JSON.stringify(change)) };
  }

  #key(map: string, key: string): Uint8Array {
    return toBytes(this.#prefix + JSON.stringify([map, key]));
  }
}
