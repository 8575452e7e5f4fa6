/**
 * Implements `watch` (rule 12) for a backend with local data.
 *
 * A watcher subscribes before it lists, so no change falls between the two. It buffers only the
 * latest change of each key. When its buffer overflows, it drops the buffer and starts again with
 * `reset`.
 *
 * Cost of `publish`: one lookup per distinct prefix length, and one insert per matching watcher.
 */
import {
  byteString,
  callable,
  checkOptions,
  integer,
  offAbort,
  onAbort,
  required,
} from '@ds/internal';
import { DEFAULT_PAGE_ENTRIES, type PageRequest } from './backend.ts';
import { prefixEnd, successor } from './bytes.ts';
import type { Change, Page } from './kv.ts';

/** A put or delete, as a backend passes it to {@link WatchHub.publish}. */
export type KeyChange = Extract<Change, { type: 'put' | 'delete' }>;

/** Options of {@link WatchHub}. */
export interface WatchHubOptions {
  /** Reads one page. It must show exactly the changes that have been published. */
  readonly list: (page: PageRequest) => Page | Promise<Page>;
  /** The buffer of one watcher. A watcher that exceeds it is reset. @default 8 MiB */
  readonly maxBufferedBytes?: number | undefined;
}

/** An estimate of the memory of a buffered change, apart from its key and values. */
const OVERHEAD_BYTES = 512;

/**
 * For implementers: provides a backend's `watch` over local data. Call {@link publish} for each
 * change, and return `hub.watch(prefix, signal)` from the backend.
 */
export class WatchHub {
  readonly #list: WatchHubOptions['list'];
  readonly #maxBufferedBytes: number;
  /** Watchers by the length of their prefix, then by prefix. */
  readonly #index = new Map<number, Map<string, Set<Watcher>>>();

  constructor(options: WatchHubOptions) {
    const { list, maxBufferedBytes = 8 * 1024 * 1024 } = checkOptions('WatchHub', options, {
      list: required(callable),
      maxBufferedBytes: integer(1),
    });
    this.#list = list;
    this.#maxBufferedBytes = maxBufferedBytes;
  }

  /** Whether there is no watcher, so that a backend can skip building changes. */
  get isIdle(): boolean {
    return this.#index.size === 0;
  }

  /** Call this synchronously when a change becomes visible. Its bytes must not change afterwards. */
  publish(change: KeyChange): void {
    if (this.isIdle) return;
    const id = byteString(change.key);
    for (const [length, prefixes] of this.#index) {
      const watchers = prefixes.get(id.slice(0, length));
      if (watchers) for (const watcher of watchers) watcher.add(id, change);
    }
  }

  /** Makes every watcher list again, for example after a snapshot has replaced the data. */
  reset(): void {
    for (const prefixes of this.#index.values()) {
      for (const watchers of prefixes.values()) for (const watcher of watchers) watcher.reset();
    }
  }

  /** Implements {@link KvBackend.watch}. Ends when `signal` aborts. */
  async *watch(prefix: Uint8Array, signal: AbortSignal): AsyncGenerator<Change> {
    if (signal.aborted) return;
    const watcher = new Watcher(this.#maxBufferedBytes);
    const unsubscribe = this.#subscribe(byteString(prefix), watcher);
    const stop = (): void => {
      unsubscribe();
      watcher.reset();
    };
    onAbort(signal, stop);
    try {
      while (!signal.aborted) {
        watcher.isStale = false;
        yield* this.#listing(prefix, watcher);
        while (!watcher.isStale) {
          const change = watcher.take();
          if (change) yield copyOf(change);
          else await watcher.changed();
        }
        if (!signal.aborted) yield { type: 'reset' };
      }
    } finally {
      offAbort(signal, stop);
      unsubscribe();
    }
  }

  async *#listing(prefix: Uint8Array, watcher: Watcher): AsyncGenerator<Change> {
    const lt = prefixEnd(prefix);
    for (let gte: Uint8Array | undefined = prefix; gte && !watcher.isStale;) {
      const page: Page = await this.#list({ gte, lt, limit: DEFAULT_PAGE_ENTRIES, reverse: false });
      gte = page.more ? successor(page.entries.at(-1)!.key) : undefined;
      for (const entry of page.entries) {
        if (watcher.isStale) return;
        watcher.skip(entry.key, entry.version);
        yield { type: 'put', ...entry };
      }
    }
    if (!watcher.isStale) yield { type: 'current' };
  }

  #subscribe(prefix: string, watcher: Watcher): () => void {
    const prefixes = this.#index.get(prefix.length) ?? new Map<string, Set<Watcher>>();
    const watchers = prefixes.get(prefix) ?? new Set();
    this.#index.set(prefix.length, prefixes.set(prefix, watchers.add(watcher)));
    return () => {
      if (!watchers.delete(watcher)) return;
      if (watchers.size === 0) prefixes.delete(prefix);
      if (prefixes.size === 0) this.#index.delete(prefix.length);
    };
  }
}

class Watcher {
  /** Whether changes were dropped since the listing began. */
  isStale = false;
  readonly #changes = new Map<string, KeyChange>();
  readonly #maxBytes: number;
  #bytes = 0;
  #wake: (() => void) | undefined;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  add(id: string, change: KeyChange): void {
    if (this.isStale) return;
    this.#remove(id);
    this.#changes.set(id, change);
    this.#bytes += sizeOf(change);
    if (this.#bytes > this.#maxBytes && this.#changes.size > 1) this.reset();
    else this.#notify();
  }

  /** Drops a buffered put that the listing has already shown. */
  skip(key: Uint8Array, version: string): void {
    if (this.#changes.size === 0) return;
    const id = byteString(key);
    const change = this.#changes.get(id);
    if (change?.type === 'put' && change.version === version) this.#remove(id);
  }

  take(): KeyChange | undefined {
    for (const id of this.#changes.keys()) return this.#remove(id);
    return undefined;
  }

  changed(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  reset(): void {
    this.isStale = true;
    this.#changes.clear();
    this.#bytes = 0;
    this.#notify();
  }

  #remove(id: string): KeyChange | undefined {
    const change = this.#changes.get(id);
    if (change) this.#bytes -= sizeOf(change);
    this.#changes.delete(id);
    return change;
  }

  #notify(): void {
    this.#wake?.();
    this.#wake = undefined;
  }
}

function sizeOf(change: KeyChange): number {
  let bytes = OVERHEAD_BYTES + change.key.length;
  if (change.type === 'put')
    for (const value of change.siblings ?? [change.value]) bytes += value.length;
  return bytes;
}

/** Watchers share a buffered change, and each receives its own copy. */
function copyOf(change: KeyChange): KeyChange {
  const key = new Uint8Array(change.key);
  if (change.type === 'delete') return { type: 'delete', key };
  const siblings = change.siblings?.map((value) => new Uint8Array(value));
  return { ...change, key, value: new Uint8Array(change.value), ...(siblings && { siblings }) };
}
