/**
 * Watches by polling. One query per interval serves all watchers of a store; after a change, each
 * watcher reads the rows with newer revisions at its own pace, so none needs a buffer.
 *
 * LISTEN is not used: it takes a connection, and does not work behind a pooler in transaction mode.
 */
import { sleep, systemClock } from '@ds/clock';
import { backoffMs, fromBase64, orAborted, runPolling } from '@ds/internal';
import { prefixEnd, successor } from '../bytes.ts';
import { KvError } from '../errors.ts';
import type { Change } from '../kv.ts';
import { type Cursor, entryOf, type Page, type Reader } from './reader.ts';
import { includes, type State } from './state.ts';

const ENTRIES_PER_PAGE = 1_000;
const EMPTY = new Uint8Array(0);

export class Watchers {
  readonly #reader: Reader;
  readonly #pollIntervalMs: number;
  readonly #closed = new AbortController();
  #poll: Promise<State> | undefined;
  #endPause: (() => void) | undefined;

  constructor(reader: Reader, pollIntervalMs: number) {
    this.#reader = reader;
    this.#pollIntervalMs = pollIntervalMs;
  }

  /** Polls immediately, after a write by this process. */
  wake(): void {
    this.#endPause?.();
  }

  close(): void {
    this.#closed.abort();
    this.wake();
  }

  async *watch(prefix: Uint8Array, signal: AbortSignal): AsyncGenerator<Change> {
    for (;;) {
      yield* this.#follow(prefix, signal);
      yield { type: 'reset' };
    }
  }

  /** Returns when deletes may have been missed, or a failover has lost what was yielded. */
  async *#follow(prefix: Uint8Array, signal: AbortSignal): AsyncGenerator<Change> {
    const bounds = { gte: prefix, lt: prefixEnd(prefix) };
    const list = (gte: Uint8Array): Promise<Page> => {
      const request = { gte, lt: bounds.lt, limit: ENTRIES_PER_PAGE, reverse: false };
      return this.#retry(() => this.#reader.range(request, { fence: [], signal }), signal);
    };
    let page = await list(prefix);
    let seen = page.state;
    // Later pages are newer snapshots, so a change during the listing may be yielded twice.
    let cursor: Cursor = { revision: seen.revision + 1, key: EMPTY };
    for (;;) {
      for (const row of page.rows) yield { type: 'put', ...entryOf(row) };
      if (!page.more) break;
      page = await list(successor(fromBase64(page.rows.at(-1)![0])));
      if (!includes(page.state, seen)) return;
      seen = page.state;
    }
    yield { type: 'current' };
    for (;;) {
      while (cursor.revision > seen.revision) {
        const state = await this.#retry(() => orAborted(this.#nextPoll(), signal), signal);
        // The poll is shared with other watchers, and may be older than what this one has `seen`.
        // So a mismatch does not prove that a failover has lost writes. The query below decides
        // that.
        if (state.revision !== seen.revision || !includes(state, seen)) break;
      }
      page = await this.#retry(() => this.#reader.changes(bounds, cursor, signal), signal);
      if (!includes(page.state, seen) || page.state.compacted >= cursor.revision) return;
      seen = page.state;
      for (const row of page.rows) {
        if (row[1] === null) yield { type: 'delete', key: fromBase64(row[0]) };
        else yield { type: 'put', ...entryOf(row) };
      }
      const last = page.more ? page.rows.at(-1) : undefined;
      cursor = last
        ? { revision: last[3], key: successor(fromBase64(last[0])) }
        : { revision: seen.revision + 1, key: EMPTY };
    }
  }

  #nextPoll(): Promise<State> {
    this.#poll ??= new Promise<void>((resolve) => {
      const timer = systemClock.setTimer(this.#pollIntervalMs, resolve);
      this.#endPause = () => {
        timer.cancel();
        resolve();
      };
    })
      .then(() => this.#reader.state(this.#closed.signal))
      .finally(() => {
        this.#poll = undefined;
      });
    return this.#poll;
  }

  /** A watch outlasts restarts and failovers. */
  async #retry<T>(read: () => Promise<T>, signal: AbortSignal): Promise<T> {
    for (let round = 0; ; round += 1) {
      try {
        return await runPolling(read);
      } catch (error) {
        if (!(error instanceof KvError && error.code === 'KV_UNAVAILABLE')) throw error;
      }
      await sleep(systemClock, backoffMs(round, 50, 2_000), signal);
    }
  }
}
