/**
 * The saga index in the same store as an embedded journal. store-keys.ts has its keys.
 *
 * An earlier release changes only the entries. So a summary, or a key in a line, repeats the state and the
 * time of its entry, and counts only while that entry exists.
 */
import { listStreams } from '@ds/journal/internal';
import type { KeyValueStore, Transaction } from '@ds/storage';
import type { IndexState, State } from '../core/index-entry.ts';
import { parseLine, type Rank } from '../core/rank.ts';
import {
  type Commit,
  type Entry,
  type HeadsOptions,
  type LineHead,
  type LineOptions,
  type Lines,
  type ListIdsOptions,
  type ListOptions,
  lineOf,
  positionOf,
  type RunIndex,
  slotLineOf,
} from './run-index.ts';
import {
  bytesOf,
  entryKey,
  lineEnd,
  lineKey,
  linePrefix,
  parseEntryKey,
  parseLineKey,
  resultKey,
  statePrefix,
  summaryKey,
  textOf,
} from './store-keys.ts';
import { streamOf } from './stream-names.ts';

const EMPTY = new Uint8Array();

export class StoreIndex implements RunIndex<Transaction> {
  lines: Lines<Transaction>;
  readonly #store: KeyValueStore;

  constructor(store: KeyValueStore) {
    this.#store = store;
    this.lines = new StoreLines(store);
  }

  move(tx: Transaction, id: string, from: IndexState | undefined, to: IndexState): void {
    if (from) tx.delete(entryKey(from, id));
    if (from?.rank) {
      const position = { id, rankMs: from.rank.rankMs };
      const line = lineOf(from);
      if (line !== undefined) tx.delete(lineKey(line, position));
      // A worker may have added it to the line of its name.
      if (from.state === 'asleep') tx.delete(lineKey(slotLineOf(from.rank), position));
    }

    const { state, atMs, rank, summary, ending, isWaiting } = to;
    tx.put(entryKey(to, id), rank ? rankValue(rank) : EMPTY);
    const line = lineOf(to);
    if (line !== undefined) putInLine(tx, line, id, to);
    tx.put(summaryKey(id), bytesOf(JSON.stringify({ state, atMs, summary, ending, isWaiting })));
  }

  remove(entry: Entry): Promise<void> {
    return this.#store.write([
      { type: 'delete', key: entryKey(entry, entry.id) },
      { type: 'delete', key: summaryKey(entry.id) },
      { type: 'deleteRange', prefix: resultKey(entry.id) },
    ]);
  }

  keepResult(tx: Transaction, id: string, step: string, result: unknown): void {
    if (result === undefined) tx.delete(resultKey(id, step));
    else tx.put(resultKey(id, step), bytesOf(JSON.stringify(result)));
  }

  result(id: string, step: string): unknown {
    const value = this.#store.get(resultKey(id, step));
    return value && JSON.parse(textOf(value));
  }

  list(options: ListOptions): readonly Entry[] {
    const { state, untilMs, after, limit, withRanks, outsideLines, isWaiting } = options;
    // Keys hold unsigned times, so a negative bound would wrap around and include every entry.
    if (untilMs !== undefined && untilMs < 0) return [];
    const bounds = {
      prefix: statePrefix(state),
      ...(after && { gt: entryKey({ state, atMs: after.atMs }, after.id) }),
      ...(untilMs !== undefined && { lt: entryKey({ state, atMs: Math.floor(untilMs) + 1 }, '') }),
    };

    return Array.from(this.#store.range({ ...bounds, limit }), ({ key, value }): Entry => {
      const { id, atMs } = parseEntryKey(key);
      const entry = { id, state, atMs };
      if (isWaiting !== undefined) return { ...entry, isWaiting: this.#summarized(id)?.isWaiting };
      if (!withRanks || value.length === 0) return entry;
      const rank = rankIn(value);
      const place =
        outsideLines && this.#store.get(lineKey(slotLineOf(rank), { id, rankMs: rank.rankMs }));
      return { id, state, atMs, rank, isInLine: Boolean(place) };
    });
  }

  /** These keys are ordered by time, but the journal keeps the names of its streams in order. */
  listIds({ prefix, after, limit }: ListIdsOptions): readonly string[] {
    const range = { prefix: streamOf(prefix), after: streamOf(after), limit };
    return listStreams(this.#store, range).map((stream) => stream.slice(streamOf('').length));
  }

  async summarized(ids: readonly string[]): Promise<readonly Entry[]> {
    return ids.flatMap((id) => this.#summarized(id) ?? []);
  }

  #summarized(id: string): Entry | undefined {
    const value = this.#store.get(summaryKey(id));
    const entry: Entry | undefined = value && { id, ...JSON.parse(textOf(value)) };
    return entry?.summary && exists(this.#store, entry) ? entry : undefined;
  }
}

/** The only worker of a store is responsible for all sagas, so these ignore the owners. */
class StoreLines implements Lines<Transaction> {
  readonly #store: KeyValueStore;

  constructor(store: KeyValueStore) {
    this.#store = store;
  }

  async heads({ after, before, limit }: HeadsOptions): Promise<readonly LineHead[]> {
    const heads: LineHead[] = [];
    const lt = linePrefix(before);
    while (heads.length < limit) {
      const [first] = this.#store.range({ gt: lineEnd(heads.at(-1)?.line ?? after), lt, limit: 1 });
      if (first === undefined) break;
      heads.push(parseLineKey(first.key));
    }
    return heads;
  }

  async read(options: LineOptions, commit: Commit<Transaction>): Promise<readonly Entry[]> {
    const { line, after, limit } = options;
    const range = { prefix: linePrefix(line), limit, ...(after && { gt: lineKey(line, after) }) };
    const entries = Array.from(this.#store.range(range), ({ key, value }): Entry => {
      const { id, rankMs } = parseLineKey(key);
      const [state, atMs, name] = textOf(value).split(' ') as [State, string, string];
      return { id, state, atMs: Number(atMs), rank: { ...parseLine(name), rankMs } };
    });

    const outdated = entries.filter((entry) => !exists(this.#store, entry));
    if (outdated.length === 0) return entries;
    await commit((tx) => {
      for (const entry of outdated) {
        // The saga may have taken this place again meanwhile.
        const key = lineKey(line, positionOf(entry));
        const [state, atMs] = textOf(tx.get(key) ?? EMPTY).split(' ') as [State, string?];
        const isCurrent = atMs && exists(tx, { id: entry.id, state, atMs: Number(atMs) });
        if (!isCurrent) tx.delete(key);
      }
    });
    return this.read(options, commit);
  }

  add(entries: readonly Entry[], commit: Commit<Transaction>): Promise<void> {
    return commit((tx) => {
      for (const entry of entries.filter((each) => exists(tx, each))) {
        const { id, rank } = entry;
        tx.put(entryKey(entry, id), rankValue(rank!));
        putInLine(tx, slotLineOf(rank!), id, entry);
      }
    });
  }
}

function putInLine(tx: Transaction, line: string, id: string, entry: IndexState): void {
  const [name, { rankMs }] = [slotLineOf(entry.rank!), entry.rank!];
  tx.put(lineKey(line, { id, rankMs }), bytesOf(`${entry.state} ${entry.atMs} ${name}`));
}

function exists(store: Pick<Transaction, 'get'>, entry: Entry): boolean {
  return store.get(entryKey(entry, entry.id)) !== undefined;
}

function rankValue(rank: Rank): Uint8Array {
  return bytesOf(`${rank.rankMs} ${slotLineOf(rank)}`);
}

function rankIn(value: Uint8Array): Rank {
  const [rankMs, name] = textOf(value).split(' ');
  return { ...parseLine(name!), rankMs: Number(rankMs) };
}
