/**
 * The committed records of one store, as a backup must hold them.
 *
 * An ordered store is read from snapshots, which a cut aligns across its shards (`@ds/shard`). They
 * show what a crash of all coordinators would leave, and are read as recovery would read that: an
 * intent counts if the same cut has its transaction's commit record. So a transaction is in the
 * backup completely or not at all.
 *
 * The other stores have no order to cut. They are scanned while they change, from a replica that
 * has first obtained the writes of all others.
 */
import { type Clock, deadline, sleep } from '@ds/clock';
import { type Entry, KvError, type Page } from '@ds/kv';
import { decodeStored, isReservedKey, recordKey } from '@ds/kv/internal';
import type { Cut, ShardedKv } from '@ds/shard';
import type { ShardInfo, StoreDefinition, StoreInfo } from '../../interfaces/store.ts';
import { recordOfEntry, type StoreRecord } from './record-pages.ts';
import type { ReaderTarget, ReplicaReader, ReplicaReaders } from './replica-readers.ts';

export interface ViewParts {
  readonly readers: ReplicaReaders;
  readonly clock: Clock;
  /** Undefined for a store with one shard. */
  readonly router: ShardedKv | undefined;
  /** Replaces the cut that this view would take, as for every Raft store. */
  readonly cut?: (() => Promise<Cut>) | undefined;
  readonly signal: AbortSignal;
}

/** Longer than a failover. */
const SNAPSHOT_MS = 15_000;
const RETRY_MS = 100;

/** Whether the store's values are in the format of `@ds/kv/intents`. */
export function hasTransactions({ topology, mode }: StoreDefinition): boolean {
  return topology !== 'leaderless' && topology !== 'multi-leader' && mode !== 'asynchronous';
}

export class StoreView {
  /** Why acknowledged writes may be missing. */
  readonly warnings: string[] = [];
  readonly #store: StoreInfo;
  readonly #parts: ViewParts;
  #cut: Cut | undefined;

  constructor(store: StoreInfo, parts: ViewParts) {
    this.#store = store;
    this.#parts = parts;
  }

  get pausedMs(): number {
    return Math.round(this.#cut?.frozenMs ?? 0);
  }

  async *pages(): AsyncGenerator<StoreRecord[]> {
    await using cut = await (this.#parts.cut?.() ?? this.#takeCut());
    this.#cut = cut;
    const isPlain = !hasTransactions(this.#store.definition);
    for await (const entries of cut.pages()) {
      yield isPlain ? entries.map(recordOfEntry) : await this.#committed(cut, entries);
      // A consumer that never waits for I/O must not starve heartbeats.
      await sleep(this.#parts.clock, 0, this.#parts.signal);
    }
  }

  async #takeCut(): Promise<Cut> {
    const { router, signal } = this.#parts;
    const { shards, definition } = this.#store;
    const open = (shard: ShardInfo, until: AbortSignal): Promise<ReplicaReader> => {
      if (definition.topology === 'leaderless') return this.#afterRepair(shard);
      if (definition.topology === 'multi-leader') return this.#afterAllLeaders(shard);
      return this.snapshotOf(shard, until);
    };
    // One replica group needs no pause.
    if (router === undefined) return cutOf([await open(shards[0]!, signal)], () => 0, 0);
    const snapshotOf = (id: string, until: AbortSignal) => open(shards[Number(id)]!, until);
    return router.cut({ snapshotOf, signal });
  }

  /** Asks all replicas concurrently, so that one that hangs does not prolong the pause. */
  async snapshotOf(shard: ShardInfo, outer: AbortSignal): Promise<ReplicaReader> {
    const { readers, clock } = this.#parts;
    const target = this.#targetOf(shard, 'snapshot');
    using limit = deadline(clock, SNAPSHOT_MS, outer);
    const won = new AbortController();
    const causes = new Map<string, unknown>();
    const ask = async (member: string): Promise<ReplicaReader> => {
      while (!won.signal.aborted) {
        try {
          const reader = await readers.open(member, target, limit.signal);
          if (won.signal.aborted) await reader.close();
          won.abort();
          return reader;
        } catch (cause) {
          if (!limit.signal.aborted || !causes.has(member)) causes.set(member, cause);
          await sleep(clock, RETRY_MS, limit.signal);
        }
      }
      throw won.signal.reason;
    };
    return await Promise.any(holdersOf(shard).map(ask)).catch(() => {
      throw this.#unreadable(shard, [...causes.values()]);
    });
  }

  /**
   * Passes one bookmark from leader to leader. The last to accept it has the writes of all. Those
   * that are leaving come first, because they are about to close.
   */
  async #afterAllLeaders(shard: ShardInfo): Promise<ReplicaReader> {
    const { readers, signal } = this.#parts;
    const target = this.#targetOf(shard, 'session');
    const causes: unknown[] = [];
    let last: ReplicaReader | undefined;
    let hasFullReplica = false;
    for (const member of new Set([...shard.leaving, ...shard.members])) {
      try {
        const seen = last && { bookmark: last.bookmark };
        const reader = await readers.open(member, { ...target, ...seen }, signal);
        await last?.close();
        last = reader;
        hasFullReplica ||= reader.isComplete;
        if (!reader.isComplete) causes.push(new Error(`the replica on '${member}' is not filled`));
      } catch (cause) {
        causes.push(cause);
        this.#warn(member, 'writes that only it holds', cause);
      }
    }
    if (hasFullReplica) return last!;
    await last?.close();
    throw this.#unreadable(shard, causes);
  }

  /** A quorum scan sees the `'quorum'` writes, and after a repair the `'one'` writes too. */
  async #afterRepair(shard: ShardInfo): Promise<ReplicaReader> {
    const { readers, signal } = this.#parts;
    const target = this.#targetOf(shard, 'quorum');
    const members = holdersOf(shard);
    const results = await Promise.allSettled(members.map((id) => readers.open(id, target, signal)));
    const opened: ReplicaReader[] = [];
    const causes: unknown[] = [];
    for (const [index, result] of results.entries()) {
      if (result.status === 'fulfilled') opened.push(result.value);
      else {
        causes.push(result.reason);
        this.#warn(members[index]!, "writes with ack 'one' that only it holds", result.reason);
      }
    }
    await Promise.all(opened.slice(1).map((reader) => reader.close()));
    if (opened[0]) return opened[0];
    throw this.#unreadable(shard, causes);
  }

  async #committed(cut: Cut, entries: readonly Entry[]): Promise<StoreRecord[]> {
    const outcomes = new Map<string, boolean>();
    const records: StoreRecord[] = [];
    for (const { key, value: raw, expiresAtMs } of entries) {
      if (isReservedKey(key)) continue;
      const stored = decodeStored(key, raw);
      let value = stored.type === 'value' ? stored.value : undefined;
      if (stored.type === 'intent') {
        const isCommitted =
          outcomes.get(stored.id) ?? (await this.isCommitted(cut, recordKey(stored)));
        outcomes.set(stored.id, isCommitted);
        value = isCommitted ? stored.after : stored.before;
      }
      if (value !== undefined) records.push({ key, values: [value], expiresAtMs });
    }
    return records;
  }

  /** A commit record outlives its intents, so an intent without a record was aborted. */
  async isCommitted(cut: Cut, key: Uint8Array): Promise<boolean> {
    const record = await cut.get(key);
    return record !== undefined && decodeStored(key, record.value).type === 'committed';
  }

  #targetOf({ shard }: ShardInfo, kind: ReaderTarget['kind']): ReaderTarget {
    return { store: this.#store.name, storeId: this.#store.id, shard, kind };
  }

  #warn(member: string, what: string, cause: unknown): void {
    const why = (cause as Error).message;
    this.warnings.push(`'${member}' did not answer, so ${what} are missing (${why})`);
  }

  #unreadable({ shard }: ShardInfo, causes: readonly unknown[]): unknown {
    const { signal } = this.#parts;
    if (signal.aborted) return signal.reason;
    const why = causes.map((cause) => (cause as Error).message).join('; ');
    const message = `no replica of shard ${shard} of store '${this.#store.name}' can be backed up (${why}); bring it back, or back up the other stores by name`;
    return new KvError('KV_UNAVAILABLE', message, { cause: new AggregateError(causes) });
  }
}

function holdersOf({ members, leaving }: ShardInfo): string[] {
  return [...new Set([...members, ...leaving])];
}

export function cutOf(
  readers: readonly ReplicaReader[],
  shardOf: (key: Uint8Array) => number,
  frozenMs: number,
): Cut {
  let closing: Promise<unknown> | undefined;
  const close = async (): Promise<void> => {
    closing ??= Promise.all(readers.map((reader) => reader.close()));
    await closing;
  };
  return {
    frozenMs,
    async get(input) {
      const key = typeof input === 'string' ? new TextEncoder().encode(input) : input;
      return (await readers[shardOf(key)]!.range({ gte: key, lte: key })).entries[0];
    },
    async *pages() {
      for (const reader of readers) {
        for (let gt: Uint8Array | undefined, more = true; more;) {
          const page: Page = await reader.range({ gt });
          gt = page.entries.at(-1)?.key;
          more = page.more;
          yield page.entries;
        }
      }
    },
    close,
    [Symbol.asyncDispose]: close,
  };
}
