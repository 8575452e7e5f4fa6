/**
 * The bulk work of an alteration: filling an index, and moving keys between shards. Every step is
 * small and idempotent. Between two steps of a pass is a rest (pacer.ts), so the store keeps serving.
 *
 * The work has batchers of its own. A shard holds a new configuration back until its prepared parts
 * are resolved, and this process's resolves must not queue behind that, nor its writes behind imports.
 */

import { sleep } from '@ds/clock';
import { eitherSignal } from '@ds/internal';
import { KvError } from '@ds/kv';
import { Batcher } from '../coordinator/batcher.ts';
import { fetchChanges } from '../coordinator/change-feed.ts';
import { ClaimHolder } from '../coordinator/claim-holder.ts';
import type { Row } from '../coordinator/item-reader.ts';
import type { Plan } from '../coordinator/plan.ts';
import { Rounds } from '../coordinator/rounds.ts';
import type { Call } from '../coordinator/router.ts';
import type { Config, IndexConfig, Layout } from '../format/config.ts';
import { encodeItem, type Item, type StoredItem } from '../format/items.ts';
import { after, type Key, restOf, SPACE, type Span, spanOf } from '../format/keys.ts';
import type { Check, Operation, Sweep } from '../format/operations.ts';
import type { Outcome, Stale } from '../format/outcomes.ts';
import { shardOf, shardSpansOf } from '../format/placement.ts';
import { entriesOf, entryPrefix, recordPrefix } from '../indexes/entries.ts';
import type { Addition } from '../indexes/global-entries.ts';
import { Pacer } from '../pacer.ts';
import type { RaftStore } from '../raft-store.ts';

/** Reports a finished step: its number of keys, and where a new driver would resume. */
export type Checkpoint = (keys: number, next: Key) => Promise<void>;

/**
 * A replica applies a step in one turn of the event loop, which also holds up the other shards of
 * its process.
 */
const COPY_ROWS = 500;
const LOCAL_BACKFILL_ROWS = 500;
const CLEANUP_ROWS = 500;
/** The chance that a step meets a write, and is repeated, grows with the square of its size. */
const BACKFILL_ROWS = 250;
const BACKFILL_SPLITS = 8;
const BACKFILL_BYTES = 2 ** 20;
const CONTENDED_MS = 250;
const NO_SHARD = -1;
/** The spaces whose keys are placed, and so move. A shard derives the others from those. */
const MOVED: readonly Span[] = [spanOf(SPACE.data), spanOf(SPACE.globalIndex)];

export class ShardWork {
  readonly #store: RaftStore;
  readonly #signal: AbortSignal;
  /** By shard. */
  readonly #batchers: (Batcher | undefined)[] = [];

  constructor(store: RaftStore, signal: AbortSignal) {
    this.#store = store;
    this.#signal = eitherSignal(signal, store.closed);
  }

  async configure(shard: number, config: Config): Promise<void> {
    const { clock } = this.#store.router;
    const { deadlineMs } = this.#call();
    while ((await this.#submit(shard, { type: 'configure', config })).status === 'contended') {
      if (clock.monotonic() >= deadlineMs) {
        throw new KvError(
          'KV_UNAVAILABLE',
          `a transaction on shard ${shard} is waiting for another shard`,
        );
      }
      await sleep(clock, CONTENDED_MS, this.#signal);
    }
  }

  /**
   * The shard derives the entries itself. It would take up to 4,000 records per step, and members of
   * all releases must agree on that number. So each step gets a span with fewer records. Any bound
   * is safe, so a stale read may choose it.
   */
  backfillLocal(
    shard: number,
    config: Config,
    index: IndexConfig,
    from: Key,
    done: Checkpoint,
  ): Promise<void> {
    const step = { task: 'backfill', argument: index.id, epoch: config.epoch } as const;
    const span = restOf(spanOf(recordPrefix(index)), from);
    const scan = { layoutEpoch: config.layout.epoch, limit: LOCAL_BACKFILL_ROWS, reverse: false };
    return this.#sweep(shard, step, span, done, async (lower) => {
      const request = { ...scan, lower, upper: span.upper };
      const result = await this.#store.items.page(shard, request, 'stale', this.#call());
      return result?.page.upper ?? span.upper;
    });
  }

  /** A record that is created meanwhile gets its entries from its writer. */
  async backfillGlobal(index: IndexConfig, from: Key, done: Checkpoint): Promise<void> {
    const { router, reader } = this.#store;
    const pacer = new Pacer(router.clock, this.#signal);
    let span = restOf(spanOf(recordPrefix(index)), from);
    for (let isLast = false; !isLast;) {
      const spans = (layout: Layout) => shardSpansOf(layout, span);
      const scan = { spans, limit: BACKFILL_ROWS, reverse: false, maxBytes: BACKFILL_BYTES };
      const { rows, mayContinue } = await reader.scan(scan, 'linearizable', this.#call());
      await this.#indexRows(index, rows);
      isLast = !mayContinue;
      if (rows.length > 0) span = restOf(span, after(rows.at(-1)!.key));
      await done(rows.length, span.lower);
      if (!isLast) await pacer.rest();
    }
  }

  /** Copies the keys that `source` loses under `target`. Their changes meanwhile are in its log. */
  async copy(
    source: number,
    config: Config,
    target: Layout,
    from: Key,
    done: Checkpoint,
  ): Promise<void> {
    const { router, items } = this.#store;
    const pacer = new Pacer(router.clock, this.#signal);
    for (const space of MOVED) {
      let unread: Span | undefined = restOf(space, from);
      while (unread !== undefined && unread.lower < unread.upper) {
        const request = {
          ...unread,
          layoutEpoch: config.layout.epoch,
          limit: COPY_ROWS,
          reverse: false,
        };
        const result = await items.page(source, request, 'linearizable', this.#call());
        if (result === undefined) throw deposed(source);
        const rows = result.page.rows.map(({ key, item }) => ({ key, stored: encodeItem(item) }));
        await this.#import(source, config, target, rows);
        unread = result.unread;
        await done(rows.length, unread?.lower ?? space.upper);
        if (unread !== undefined) await pacer.rest();
      }
    }
  }

  /** Applies the changes that `source` has logged so far to their new shards. Returns the next offset. */
  async replay(
    source: number,
    config: Config,
    target: Layout,
    from: number,
    done: (changes: number) => Promise<void>,
  ): Promise<number> {
    let offset = from;
    for (let end: number | undefined; end === undefined || offset < end;) {
      this.#signal.throwIfAborted();
      const { logStart, logEnd, changes } = await fetchChanges(
        this.#store.router,
        source,
        offset,
        0,
      );
      // A forced promotion may have lost writes that are already copied, which cancels the move. After
      // the commit point, the copies stay, and the move takes what the survivor has.
      if (offset > logEnd && config.previous) break;
      if (!config.previous) checkInLog(source, offset, logStart, logEnd);
      end ??= logEnd;
      await this.#import(
        source,
        config,
        target,
        changes.filter(({ key }) => key !== SPACE.config),
      );
      // The new log of a forced shard follows its abandoned entries.
      offset = changes.length > 0 ? offset + changes.length : Math.max(offset, logStart);
      if (offset < end) await done(changes.length);
    }
    return offset;
  }

  /** Throws if the shard has been forced since its log reached `offset`. */
  async checkNotForced(shard: number, offset: number): Promise<void> {
    const { logStart, logEnd } = await fetchChanges(this.#store.router, shard, offset, 0);
    checkInLog(shard, offset, logStart, logEnd);
  }

  /** Stores the items of another store, for a conversion. */
  fill(config: Config, items: readonly StoredItem[]): Promise<void> {
    return this.#import(NO_SHARD, config, config.layout, items);
  }

  /** Deletes the keys that the shard does not own. */
  async purge(shard: number, { epoch }: Config, done: Checkpoint): Promise<void> {
    for (const span of MOVED)
      await this.#sweep(shard, { task: 'purge', argument: CLEANUP_ROWS, epoch }, span, done);
  }

  /** Deletes all entries but those of the configured indexes. */
  async dropEntries(shard: number, { epoch, indexes }: Config, done: Checkpoint): Promise<void> {
    for (const space of [spanOf(SPACE.globalIndex), spanOf(SPACE.localIndex)]) {
      const kept = indexes
        .map((index) => spanOf(entryPrefix(index)))
        .filter(({ lower }) => lower[0] === space.lower);
      const starts = [space.lower, ...kept.map(({ upper }) => upper)];
      for (const [position, lower] of starts.entries()) {
        const gap = { lower, upper: kept[position]?.lower ?? space.upper };
        await this.#sweep(
          shard,
          { task: 'drop-entries', argument: CLEANUP_ROWS, epoch },
          gap,
          done,
        );
      }
    }
  }

  /**
   * Writes the entries in one transaction, if no record has changed or is contended. Otherwise it
   * splits the rows, until the busy ones are alone. Repeating the whole step could starve, because
   * no claim holds back an expiry, and claiming it would hold back the writers of all its rows.
   */
  async #indexRows(index: IndexConfig, rows: readonly Row[]): Promise<void> {
    if (rows.length === 1) return this.#indexRow(index, rows[0]!);
    const plan = { ...backfillOf(index, rows), avoidsQueues: true };
    if (plan.checks.length === 0) return;
    const result = await this.#store.committer.commit(plan, this.#call()).catch(duplicateOrThrow);
    const isDuplicate = result instanceof KvError;
    if (!isDuplicate && result.status === 'committed') return;
    const size = Math.ceil(rows.length / BACKFILL_SPLITS);
    const pieces = Array.from({ length: Math.ceil(rows.length / size) }, (_, piece) =>
      rows.slice(piece * size, (piece + 1) * size),
    );
    if (isDuplicate) {
      // The first duplicate that is confirmed ends the build.
      for (const piece of pieces) await this.#indexRows(index, piece);
      return;
    }
    const running = pieces.map((piece) => this.#indexRows(index, piece));
    // A piece that outlived a failure could write entries after the cleanup of a cancelled index.
    await Promise.allSettled(running);
    await Promise.all(running);
  }

  /**
   * Waits for its turn like any writer of the record. A duplicate counts only if the record is
   * unchanged afterwards: it may have given up its index key since it was read.
   */
  async #indexRow(index: IndexConfig, row: Row): Promise<void> {
    const { router, reader, committer } = this.#store;
    const claims = new ClaimHolder(router);
    try {
      for (let item: Item | undefined = row.item; item !== undefined;) {
        const version: number = item.version;
        const plan = backfillOf(index, [{ ...row, item }]);
        if (plan.checks.length === 0) return;
        const result = await committer
          .commit(plan, this.#call(), { claims })
          .catch(duplicateOrThrow);
        const isDuplicate = result instanceof KvError;
        if (!isDuplicate && result.status === 'committed') return;
        const parts = committer.partsOf(plan);
        if (!isDuplicate && !claims.covers(parts)) await claims.acquire(plan, parts, this.#call());
        item = (await reader.get(row.key, 'linearizable', this.#call())).item;
        if (isDuplicate && item?.version === version) throw result;
      }
    } finally {
      claims.release();
    }
  }

  /** @param upperOf gives the upper bound of the step that starts at `lower` */
  async #sweep(
    shard: number,
    step: Pick<Sweep, 'task' | 'argument' | 'epoch'>,
    span: Span,
    done: Checkpoint,
    upperOf?: (lower: Key) => Promise<Key>,
  ): Promise<void> {
    const { router, committer } = this.#store;
    const pacer = new Pacer(router.clock, this.#signal);
    for (let { lower } = span; lower < span.upper;) {
      const upper: Key = upperOf ? await upperOf(lower) : span.upper;
      const outcome = await this.#submit(shard, { type: 'sweep', ...step, lower, upper });
      if (outcome.status === 'invalid') throw new KvError('KV_INVALID_VALUE', outcome.reason);
      if (outcome.status === 'unsettled') {
        await committer.settleKey(outcome.key, this.#call());
        continue;
      }
      lower = outcome.next ?? upper;
      await done(outcome.count, lower);
      if (lower < span.upper) await pacer.rest();
    }
  }

  /** The imports for one shard are sent in order, and only the last change of each key. */
  async #import(
    source: number,
    { epoch }: Config,
    target: Layout,
    items: readonly StoredItem[],
  ): Promise<void> {
    const maxBytes = Math.min(2 ** 18, this.#store.router.network.maxBytes / 2);
    const byShard = new Map<number, Map<Key, StoredItem>>();
    for (const item of items) {
      const shard = shardOf(target, item.key);
      if (shard !== source)
        byShard.set(shard, (byShard.get(shard) ?? new Map()).set(item.key, item));
    }
    const send = async ([shard, moved]: [number, Map<Key, StoredItem>]): Promise<void> => {
      let batch: StoredItem[] = [];
      let bytes = 0;
      for (const item of moved.values()) {
        const size = item.key.length + item.stored.length + 8;
        if (batch.length > 0 && bytes + size > maxBytes) {
          await this.#submit(shard, { type: 'import', epoch, items: batch });
          [batch, bytes] = [[], 0];
        }
        batch.push(item);
        bytes += size;
      }
      await this.#submit(shard, { type: 'import', epoch, items: batch });
    };
    await Promise.all([...byShard].map(send));
  }

  async #submit<Given extends Operation>(
    shard: number,
    operation: Given,
  ): Promise<Exclude<Outcome<Given['type']>, Stale>> {
    const { deadlineMs, signal } = this.#call();
    const { router } = this.#store;
    this.#batchers[shard] ??= new Batcher(
      router,
      router.route(shard).link,
      new Rounds(router.clock),
    );
    const result = await this.#batchers[shard].submit(operation, deadlineMs, signal);
    if (result.status === 'stale') throw deposed(shard);
    return result as Exclude<typeof result, Stale>;
  }

  #call(): Call {
    return this.#store.router.begin(this.#signal);
  }
}

function backfillOf(index: IndexConfig, rows: readonly Row[]): Plan {
  const checks: Check[] = [];
  const backfill: Addition[] = [];
  for (const { key, item } of rows) {
    const entries = entriesOf([index], key, item.value);
    if (entries.length > 0) checks.push({ key, type: 'version', version: item.version });
    for (const entry of entries) backfill.push({ entry, record: key });
  }
  return { checks, writes: [], backfill };
}

function duplicateOrThrow(error: unknown): KvError {
  if (error instanceof KvError && error.code === 'KV_DUPLICATE') return error;
  throw error;
}

/** No log is trimmed during a move. It loses an offset only if a forced promotion resets it. */
function checkInLog(shard: number, offset: number, logStart: number, logEnd: number): void {
  if (offset >= logStart && offset <= logEnd) return;
  throw new KvError('KV_CORRUPT', `shard ${shard} has lost changes, as after a forced promotion`);
}

function deposed(shard: number): KvError {
  return new KvError('KV_UNAVAILABLE', `another member has reconfigured shard ${shard}`);
}

/** Gives `config` to the first `shards` shards. It may be repeated. */
export async function configureShards(
  store: RaftStore,
  shards: number,
  config: Config,
  signal: AbortSignal,
): Promise<void> {
  const work = new ShardWork(store, signal);
  await Promise.all(Array.from({ length: shards }, (_, shard) => work.configure(shard, config)));
}
