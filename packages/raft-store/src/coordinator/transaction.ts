/**
 * One attempt of a transaction. It reads from the leaders without waiting for a quorum, buffers its
 * writes, and has the shards validate all that it read when it commits.
 *
 * A read-only transaction needs no log entry. It asks each shard, after all its reads, whether they
 * still hold: then they all held at the instant between the two rounds. Only a key that was created
 * and deleted in between could escape that, so after a deletion it takes locks like any other.
 *
 * An attempt that follows a conflict first claims what the one before it touched. No claim keeps out
 * the readers that delete expired keys. So if it has read keys with TTLs and written nothing, it
 * also validates as soon as its reads pause. Unless it reads more, that instant is its commit point,
 * however long its function runs.
 */

import type { Timer } from '@ds/clock';
import { orAborted } from '@ds/internal';
import { KvError } from '@ds/kv';
import type { IndexQuery } from '@ds/shard';
import { TxnError, type TxnErrorCode } from '@ds/txn';
import type {
  Attempt,
  AttemptContext,
  IndexRequest,
  IndexRow,
  JournalAppend,
  Row as ResultRow,
  Scan,
  Value,
} from '@ds/txn/internal';
import { encode, NOTHING, textOf } from '../format/codec.ts';
import type { Layout } from '../format/config.ts';
import type { Item } from '../format/items.ts';
import {
  after,
  contains,
  intersection,
  type Key,
  SPACE,
  type Span,
  spanOf,
  userKeyOf,
} from '../format/keys.ts';
import { VERDICTS, type Verdict } from '../format/messages.ts';
import {
  type Check,
  deletion,
  type Mutation,
  NO_CLAIM,
  put,
  writeCommit,
} from '../format/operations.ts';
import { type ShardSpan, shardSpansOf } from '../format/placement.ts';
import { indexKeyOf, matchingEntriesOf } from '../indexes/entries.ts';
import { recordOf } from '../indexes/global-entries.ts';
import { cursorAfter, type Queries, replanning } from '../indexes/queries.ts';
import { isOfRetiredIndex, needsOwnCheck } from '../indexes/retired.ts';
import { Appends, ONCE_TTL_MS, onceKey } from './appends.ts';
import { ClaimHolder } from './claim-holder.ts';
import type { CommittedReader } from './committed-reader.ts';
import type { Committer } from './committer.ts';
import { HiddenRows } from './hidden-rows.ts';
import { checkOfRead, type Found, type ItemReader, type Row, type Scanned } from './item-reader.ts';
import { OwnExpiries } from './own-expiries.ts';
import { type TransactionName, UncertainCommit } from './parallel-commit.ts';
import { checkUnreserved, keepingTtl } from './plain-calls.ts';
import { commitOf, type Plan, type PlannedPart, type ShardSpanCheck } from './plan.ts';
import { hasReadRetiredIndex } from './queried-indexes.ts';
import type { Call, Router } from './router.ts';
import { PermissionDenied, ShardRemoved, TIMEOUT_MS } from './shard-link.ts';
import { WriteBuffer } from './write-buffer.ts';

export interface TransactionParts {
  readonly router: Router;
  readonly items: ItemReader;
  readonly reader: CommittedReader;
  readonly committer: Committer;
  readonly queries: Queries;
  /** From attempts that have succeeded. They are not aborted, and nothing listens to them. */
  readonly spareControllers: AbortController[];
}

interface IndexPage {
  readonly rows: IndexRow[];
  readonly cursor?: string;
}

const DATA_END = spanOf(SPACE.data).upper;
const NO_WRITES: readonly Mutation[] = [];
const REFUSED_VALUE: readonly KvError['code'][] = ['KV_DUPLICATE', 'KV_INVALID_VALUE'];
/** Only the transaction's own timeout limits its wait in a queue. */
const NEVER = Number.POSITIVE_INFINITY;
/** The first pause after which reads are validated early. It doubles, which bounds the repetitions. */
const READ_PAUSE_MS = 2;
const MAX_SPARE_CONTROLLERS = 256;

export class StoreAttempt implements Attempt {
  readonly #parts: TransactionParts;
  readonly #claims: ClaimHolder;
  /** Defined while the attempt waits for its claims. */
  #admission: Promise<unknown> | undefined;
  readonly #reading = new Map<Key, Promise<Value>>();
  readonly #found = new Map<Key, Found>();
  readonly #writes = new WriteBuffer();
  /** The written keys that keep their stored expiry times. */
  #ttlKeepers: Set<Key> | undefined;
  /** Defined once a write may have an expiry time. */
  #expiries: OwnExpiries | undefined;
  #hidden: HiddenRows | undefined;
  readonly #spans: ShardSpanCheck[] = [];
  #appends: Appends | undefined;
  #layoutEpoch: number | undefined;
  /** What it tried to commit, for the claims of the next attempt. */
  #plan: Plan | undefined;
  readonly #isRetry: boolean;
  #earlyValidation: Timer | undefined;
  #readPauseMs = READ_PAUSE_MS;
  /** The `#readCount` at which an early validation has succeeded. */
  #validatedReads = -1;
  #hasScanned = false;
  #failure: { readonly reason: unknown } | undefined;
  /** Taken for the first wait that an abort must end. Creating one costs as much as a commit. */
  #controller: AbortController | undefined;

  constructor(parts: TransactionParts, { previous, isolation }: AttemptContext) {
    if (isolation !== 'serializable') {
      const message = `the transactions of a store are always serializable, got isolation '${isolation}'; remove the option`;
      throw new TxnError('TXN_UNSUPPORTED', message);
    }
    const lost = previous instanceof StoreAttempt ? previous : undefined;
    this.#parts = parts;
    this.#isRetry = lost !== undefined;
    this.#claims = lost ? lost.#claims : new ClaimHolder(parts.router);
    if (lost === undefined) return;
    const plan = lost.#plan ?? lost.#planOf(lost.#writes.mutations());
    const { config } = parts.router;
    const spans = plan.layoutEpoch === config.layout.epoch ? plan.spans : [];
    const wanted = { ...plan, spans: spans?.filter((span) => !isOfRetiredIndex(config, span)) };
    const planned = parts.committer.partsOf(wanted);
    if (this.#claims.covers(planned)) return;
    this.#admission = this.#claims.acquire(wanted, planned, this.#call(NEVER));
    // The first read or the commit reports the error.
    void Promise.allSettled([this.#admission]);
  }

  get queuedMs(): number {
    return this.#claims.queuedMs;
  }

  get(userKey: string): Value | Promise<Value> {
    const key = SPACE.data + userKey;
    checkUnreserved(key);
    const written = this.#writes.get(key);
    if (written) return written.type === 'put' ? written.value : undefined;
    return this.#load(key);
  }

  async range({ span: given, limit, reverse }: Scan): Promise<ResultRow[]> {
    this.#hasScanned = true;
    const upper = given.upper === undefined ? DATA_END : SPACE.data + given.upper;
    const span = { lower: SPACE.data + given.lower, upper };
    const { count } = this.#writes;
    const puts = count === 0 ? [] : this.#writes.putsWithin(span, reverse, limit);
    const unread = this.#hidden?.restOf(span, reverse) ?? span;
    const scan = {
      spans: (layout: Layout) => spansWithin(shardSpansOf(layout, span), unread),
      limit,
      reverse,
      accepts: ({ key }: Row) => !this.#writes.hides(key, count),
    };
    const scanned = await this.#admitted(() =>
      this.#parts.reader.scan(scan, 'leader', this.#call()),
    );
    const rows = [...scanned.rows, ...puts.map((write) => ({ key: write.key, item: write }))];
    const result = this.#observe(scanned, rows, span, limit, reverse);
    if (count > 0) (this.#hidden ??= new HiddenRows()).note(span, reverse, result[0]?.key);
    if (this.#expiries) await this.#loadKeptTtls(result);
    return result.map(({ key, item }) =>
      this.#withExpiry([key.slice(1), item.value] as const, item),
    );
  }

  async query(request: IndexRequest): Promise<IndexRow[]> {
    return (await this.#queried(request, false)).rows;
  }

  queryPage(request: IndexRequest): Promise<IndexPage> {
    return this.#queried(request, true);
  }

  #queried(request: IndexRequest, isPaged: boolean): Promise<IndexPage> {
    const { count } = this.#writes;
    this.#hasScanned = true;
    return replanning(() => this.#query(request, count, isPaged));
  }

  /** @param count how many writes precede the query */
  async #query(
    { index: name, bounds, limit: wanted, reverse }: IndexRequest,
    count: number,
    isPaged: boolean,
  ): Promise<IndexPage> {
    const { queries, items } = this.#parts;
    const query = await this.#admitted(() =>
      queries.plan(name, { ...(bounds as IndexQuery), reverse }),
    );
    if (wanted === 0) return { rows: [] };
    // One further row shows whether the page is the last.
    const limit = isPaged ? wanted + 1 : wanted;
    const own =
      count === 0 ? [] : this.#writes.entriesWithin(query.index, count, query, reverse, limit);
    // What a later query has found hidden may not be so for this one.
    const hidden = count === this.#writes.count ? this.#hidden : undefined;
    const unread = hidden?.restOf(query, reverse) ?? query;
    /**
     * The entries that their records lack. Such a record has expired, or has changed, which the
     * commit will notice. Or the entry is an orphan, which no scan would ever get rid of.
     */
    const unmatched = new Set<string>();
    const nameOf = (row: Row): string => `${row.key.length}:${row.key}${recordOf(row)}`;
    const matching = new Map<Key, ReadonlyMap<Key, Key>>();
    /** Whether a row was left out that a query with other bounds would return. */
    let dependsOnBounds = false;
    const scan = {
      spans: (layout: Layout) => spansWithin(query.spans(layout), unread),
      limit,
      reverse,
      accepts: (row: Row) =>
        !this.#writes.hides(recordOf(row), count) && !unmatched.has(nameOf(row)),
    };
    for (;;) {
      const scanned = await this.#admitted(() => items.scan(scan, 'leader', this.#call()));
      await Promise.all(scanned.rows.map((row) => this.#load(recordOf(row))));
      const rows = scanned.rows.flatMap((row) => {
        const record = recordOf(row);
        const { item } = this.#found.get(record)!;
        if (!matching.has(record)) {
          matching.set(record, matchingEntriesOf(query.index, record, item?.value));
        }
        const entry = matching.get(record)!.get(row.key);
        if (item && entry && contains(query.whole, entry))
          return { key: row.key, entry, record, item };
        dependsOnBounds ||= entry !== undefined;
        unmatched.add(nameOf(row));
        return [];
      });
      // The scan has counted the unmatched entries towards its limit, and may have deleted ones.
      if (rows.length < scanned.rows.length) continue;
      const all = [
        ...rows,
        ...own.map(({ key, write }) => ({ key, entry: key, record: write.key, item: write })),
      ];
      const result = this.#observe(scanned, all, query, limit, reverse);
      if (count > 0 && !dependsOnBounds) {
        (this.#hidden ??= new HiddenRows()).note(query, reverse, result[0]?.key);
      }
      if (this.#expiries) await this.#loadKeptTtls(result);
      const page = result
        .slice(0, wanted)
        .map(({ entry, record, item }) =>
          this.#withExpiry([record.slice(1), item.value, indexKeyOf(entry)] as const, item),
        );
      if (result.length <= wanted) return { rows: page };
      return { rows: page, cursor: cursorAfter(query, result[wanted - 1]!.key) };
    }
  }

  write(userKey: string, value: Value): void {
    const key = SPACE.data + userKey;
    checkUnreserved(key);
    this.#ttlKeepers?.delete(key);
    this.#writes.add(value === undefined ? deletion(key) : put(key, value));
  }

  writeExpiring(userKey: string, value: Uint8Array, ttlMs: number): void {
    const key = SPACE.data + userKey;
    checkUnreserved(key);
    this.#ttlKeepers?.delete(key);
    this.#expiries ??= new OwnExpiries(this.#parts.router.clock);
    this.#writes.add(put(key, value, ttlMs));
  }

  writeKeepingTtl(userKey: string, value: Uint8Array, ttlMs: number | undefined): void {
    const key = SPACE.data + userKey;
    checkUnreserved(key);
    const written = this.#writes.get(key);
    if (written === undefined) this.#ttlKeepers = (this.#ttlKeepers ?? new Set()).add(key);
    const write = put(key, value, written?.ttlMs || ttlMs);
    this.#expiries ??= new OwnExpiries(this.#parts.router.clock);
    if (this.#ttlKeepers?.has(key)) this.#expiries.keep(write);
    this.#writes.add(write);
  }

  append(request: JournalAppend): number {
    this.#appends ??= new Appends(this.#parts.router);
    return this.#appends.add(request);
  }

  /** Of two transactions that find the key absent, only one can commit, as for any other key. */
  async claimOnce(name: string): Promise<void> {
    const { items, router } = this.#parts;
    const key = onceKey(name);
    const found = await this.#admitted(() => items.get(key, 'leader', router.begin()));
    if (found.item) {
      const message = 'an earlier transaction has already completed this work';
      throw new TxnError('TXN_DUPLICATE', message, { keys: [name] });
    }
    this.#found.set(key, found);
    this.#writes.add(put(key, NOTHING, ONCE_TTL_MS));
  }

  commit(): Promise<void> {
    if (this.#ttlKeepers) return this.#commitKeepingTtls(this.#ttlKeepers);
    return this.#commitWrites();
  }

  #commitWrites(): Promise<void> {
    const appends = this.#appends;
    if (appends === undefined) return this.#conclude(this.#writes.mutations());
    if (appends.isSupported) return this.#conclude(appends.after(this.#writes.mutations()));
    return this.#admitted(() => appends.checkRelease()).then(() => this.#commitWrites());
  }

  async #commitKeepingTtls(keys: ReadonlySet<Key>): Promise<void> {
    const reading = Promise.all([...keys].map((key) => this.#load(key)));
    await orAborted(reading, this.#call().signal);
    for (const key of keys) {
      this.#writes.add(keepingTtl(this.#writes.get(key)!, this.#found.get(key)!.item));
    }
    await this.#commitWrites();
  }

  /** The function's error counts only if its reads were consistent. */
  rollback(): Promise<void> {
    return this.#conclude(NO_WRITES);
  }

  abort(reason: unknown): void {
    this.#failure ??= { reason };
    this.#earlyValidation?.cancel();
    this.#controller?.abort(reason);
  }

  end(reason?: unknown): void {
    if (reason !== undefined || this.#admission) this.abort(reason);
    this.#earlyValidation?.cancel();
    this.#claims.release();
    // The controller is reusable once nothing listens to it. A retry may still be validating, and
    // the function may have left a scan running.
    if (this.#controller === undefined || this.#failure || this.#isRetry || this.#hasScanned)
      return;
    const { spareControllers } = this.#parts;
    if (spareControllers.length < MAX_SPARE_CONTROLLERS) spareControllers.push(this.#controller);
    this.#controller = undefined;
  }

  /** Reads the stored items whose expiry times the own writes among `rows` keep. */
  #loadKeptTtls(rows: readonly { readonly item: Item | Mutation }[]): Promise<unknown> {
    const kept = rows.flatMap(({ item }) =>
      isOwnWrite(item) && this.#expiries!.keeps(item) ? item.key : [],
    );
    return Promise.all(kept.map((key) => this.#load(key)));
  }

  #withExpiry<R extends object>(row: R, item: Item | Mutation): R {
    const expiresAtMs = isOwnWrite(item)
      ? this.#expiries?.expiryOf(item, this.#found.get(item.key)?.item)
      : item.expiresAtMs;
    return expiresAtMs ? Object.assign(row, { expiresAtMs }) : row;
  }

  #load(key: Key): Promise<Value> {
    let reading = this.#reading.get(key);
    if (reading === undefined) {
      reading = this.#read(key);
      this.#reading.set(key, reading);
    }
    return reading;
  }

  /** It needs no signal: the retry loop does not wait for a read of an aborted attempt. */
  async #read(key: Key): Promise<Value> {
    const { reader, router } = this.#parts;
    try {
      if (this.#admission) await this.#admission;
      const found = await reader.get(key, 'leader', router.begin());
      if (this.#failure) throw this.#failure.reason;
      this.#found.set(key, found);
      if (this.#isRetry) this.#afterRead(Boolean(found.item?.expiresAtMs));
      return found.item?.value;
    } catch (error) {
      throw asTxnError(error);
    }
  }

  async #admitted<T>(work: () => Promise<T>): Promise<T> {
    try {
      if (this.#admission) await this.#admission;
      return await work();
    } catch (error) {
      throw asTxnError(error);
    }
  }

  /** Sorts and limits `rows`, and records the part of the scan on which the result depends. */
  #observe<R extends { readonly key: Key }>(
    scanned: Scanned,
    rows: R[],
    span: Span,
    limit: number,
    reverse: boolean,
  ): R[] {
    const { pages, layoutEpoch } = scanned;
    // A commit names one layout for all its ranges. If the store was resharded between two scans,
    // the shards could not validate both.
    if ((this.#layoutEpoch ??= layoutEpoch) !== layoutEpoch) throw conflict();
    const result = rows.sort((a, b) => (a.key < b.key === reverse ? 1 : -1)).slice(0, limit);
    // A full page depends only on the keys up to its last row. A shorter one also says that the
    // rest of the range is empty, so all of the range must be validated.
    const last = result.length === limit ? result.at(-1)!.key : undefined;
    const lower = last !== undefined && reverse ? last : span.lower;
    const upper = last !== undefined && !reverse ? after(last) : span.upper;
    for (const page of pages) {
      const seen = intersection(page, { lower, upper });
      if (seen === undefined) continue;
      const count = page.rows.filter(({ key }) => contains(seen, key)).length;
      this.#spans.push({ ...seen, shard: page.shard, count, sequence: page.sequence });
    }
    if (this.#isRetry) this.#afterRead(scanned.rows.some(({ item }) => item.expiresAtMs !== 0));
    return result;
  }

  /** Rises with everything that the commit must validate. */
  get #readCount(): number {
    return this.#found.size + this.#spans.length;
  }

  /** Validates the reads once no further one has ended for a moment. */
  #afterRead(mayExpire: boolean): void {
    if (this.#failure || (!mayExpire && this.#earlyValidation === undefined)) return;
    this.#earlyValidation?.cancel();
    this.#earlyValidation = this.#parts.router.clock.setTimer(this.#readPauseMs, () => {
      if (this.#writes.count > 0) return;
      this.#readPauseMs *= 2;
      const reads = this.#readCount;
      // After a failure, the commit validates as usual, and reports what it meets.
      void Promise.allSettled([this.#validate(this.#planOf(NO_WRITES))]).then(([verdict]) => {
        if (verdict.status === 'fulfilled' && verdict.value === 'valid')
          this.#validatedReads = reads;
      });
    });
  }

  #planOf(writes: readonly Mutation[]): Plan {
    const checks: Check[] = [];
    for (const [key, found] of this.#found) checks.push(checkOfRead(key, found));
    const layoutEpoch = this.#layoutEpoch;
    return { checks, writes, spans: this.#spans, layoutEpoch, isRecorded: writes.length > 0 };
  }

  async #conclude(writes: readonly Mutation[]): Promise<void> {
    const plan = this.#planOf(writes);
    this.#plan ??= plan;
    this.#earlyValidation?.cancel();
    // An early validation is the commit point only if the attempt writes nothing, and has read
    // nothing since.
    if (writes.length === 0 && this.#validatedReads === this.#readCount) return;
    try {
      if (this.#admission) await this.#admission;
      const verdict = writes.length === 0 ? await this.#validate(plan) : undefined;
      if (verdict === 'valid') return;
      if (verdict === 'changed') throw conflict();
      const mustAsk = writes.length > 0 && needsOwnCheck(this.#parts.router.config, plan.spans);
      if (mustAsk && (await this.#hasReadRetiredIndex())) throw conflict();
      const contender = { claims: this.#claims, known: (key: Key) => this.#found.get(key) };
      const call = this.#call(this.#claims.id === NO_CLAIM ? TIMEOUT_MS : 2 * TIMEOUT_MS);
      const result = await this.#parts.committer.commit(plan, call, contender);
      if (result.status === 'conflict') throw conflict(result.check);
    } catch (error) {
      // A token with a limited prefix is denied the entries of an index that no longer exists.
      const isDenied = error instanceof PermissionDenied;
      if (isDenied && (await this.#admitted(() => this.#hasReadRetiredIndex()))) throw conflict();
      // Like an error of the function, a refused value counts only if the reads were consistent.
      const isRefused = error instanceof KvError && REFUSED_VALUE.includes(error.code);
      if (isRefused && writes.length > 0) await this.#conclude(NO_WRITES);
      throw asTxnError(error, writes.length > 0);
    }
  }

  /** `'deletions'` and `'stale'` leave the decision to a commit without writes. */
  async #validate(plan: Plan): Promise<Verdict> {
    const parts = this.#parts.committer.partsOf(plan);
    const mustAsk = needsOwnCheck(this.#parts.router.config, plan.spans);
    if (mustAsk && (await this.#hasReadRetiredIndex())) return 'changed';
    const verdicts = await Promise.all(parts.map((part) => this.#verdictOf(plan, part)));
    if (verdicts.includes('changed')) return 'changed';
    if (verdicts.includes('stale')) return 'stale';
    // One part is validated at one instant, so it does not matter what happened before.
    return verdicts.includes('deletions') && parts.length > 1 ? 'deletions' : 'valid';
  }

  #hasReadRetiredIndex(): Promise<boolean> {
    return hasReadRetiredIndex(this.#parts.router, this.#spans, this.#call());
  }

  async #verdictOf(plan: Plan, part: PlannedPart): Promise<Verdict> {
    const { router } = this.#parts;
    const call = this.#call();
    const body = encode(writeCommit, commitOf(plan, part, NO_CLAIM));
    try {
      for (;;) {
        const request = router.route(part.shard).link.request('validate', body, call.deadlineMs);
        const verdict = VERDICTS[(await orAborted(request, call.signal))[0]!] ?? 'stale';
        if (verdict !== 'waiting') return verdict;
        router.checkTime(call, 'a transaction that locks its keys is waiting for another shard');
      }
    } catch (error) {
      if (error instanceof ShardRemoved) return 'stale';
      throw error;
    }
  }

  #call(timeoutMs: number = TIMEOUT_MS): Call {
    this.#controller ??= this.#parts.spareControllers.pop() ?? new AbortController();
    if (this.#failure) this.#controller.abort(this.#failure.reason);
    const deadlineMs = this.#parts.router.clock.monotonic() + timeoutMs;
    return { deadlineMs, signal: this.#controller.signal };
  }
}

function spansWithin(spans: readonly ShardSpan[], bounds: Span): ShardSpan[] {
  return spans.flatMap((span) => {
    const within = intersection(span, bounds);
    return within ? { shard: span.shard, ...within } : [];
  });
}

const CODES: Readonly<Partial<Record<KvError['code'], TxnErrorCode>>> = {
  KV_UNAVAILABLE: 'TXN_UNAVAILABLE',
  KV_UNCERTAIN: 'TXN_UNAVAILABLE',
  KV_UNSUPPORTED: 'TXN_UNSUPPORTED',
  KV_INVALID_VALUE: 'TXN_INVALID_VALUE',
  KV_DUPLICATE: 'TXN_DUPLICATE',
  KV_CORRUPT: 'TXN_CORRUPT',
  KV_CLOSED: 'TXN_CLOSED',
};

/** @param hasWrites false if the commit only validates reads, so that nothing can be in doubt */
export function asTxnError(cause: unknown, hasWrites = true): unknown {
  if (cause instanceof UncertainCommit && hasWrites) {
    const id = publicId(cause.transaction);
    const message = `the transaction may have committed, because a shard did not confirm its commit; pass its id '${id}' to resolveTransaction`;
    return new TxnError('TXN_UNCERTAIN', message, { cause, id });
  }
  if (!(cause instanceof KvError)) return cause;
  const keys = cause.key && [textOf(cause.key)];
  return new TxnError(CODES[cause.code] ?? 'TXN_FAILED', cause.message, { cause, keys });
}

function conflict(check?: Check): TxnError {
  const keys = check ? [textOf(userKeyOf(check.key))] : [];
  const where = check ? ` on ${JSON.stringify(keys[0]!.slice(0, 80))}` : '';
  const message = `another transaction changed what this one had read${where}; retry the transaction, or raise maxAttempts`;
  return new TxnError('TXN_CONFLICT', message, { keys });
}

function publicId({ id, participants, layoutEpoch = 0 }: TransactionName): string {
  return `${id}-${participants.join('.')}-${layoutEpoch}`;
}

/** Undefined unless `id` is that of a `TXN_UNCERTAIN` error. */
export function parsePublicId(id: unknown): (TransactionName & { startedMs: number }) | undefined {
  const match =
    typeof id === 'string' && /^([0-9a-z]{9,24}_[0-9a-z]{1,11})-([\d.]+)(?:-(\d+))?$/.exec(id);
  if (!match) return undefined;
  const participants = match[2]!.split('.').map((shard) => Number.parseInt(shard, 10));
  if (!participants.every((shard) => shard < 64)) return undefined;
  const layoutEpoch = match[3] === undefined ? undefined : Number(match[3]);
  const startedMs = Number.parseInt(id.slice(0, 7), 36) * 1_000;
  return { id: match[1]!, participants, layoutEpoch, startedMs };
}

function isOwnWrite(item: Item | Mutation): item is Mutation {
  return 'ttlMs' in item;
}
