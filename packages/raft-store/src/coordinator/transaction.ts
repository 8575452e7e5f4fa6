/**
 * One attempt of a transaction. It reads from the leaders without waiting for a quorum, buffers its
 * writes, and has the shards validate all that it read when it commits.
 *
 * A read-only transaction needs no log entry. It asks each shard, after all its reads, whether they
 * still hold: then they all held at the instant between the two rounds. Only a key that was created
 * and deleted in between could escape that, so after a deletion it takes locks like any other.
 *
 * An attempt that follows a conflict first claims what the one before it touched.
 */

import { orAborted } from '@ds/internal';
import { KvError } from '@ds/kv';
import type { IndexQuery } from '@ds/shard';
import { TxnError, type TxnErrorCode } from '@ds/txn';
import type {
  Attempt,
  AttemptContext,
  IndexRequest,
  IndexRow,
  Row,
  Scan,
  Value,
} from '@ds/txn/backend';
import { encode, textOf } from '../format/codec.ts';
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
import { shardSpansOf } from '../format/placement.ts';
import { storedEntriesOf } from '../indexes/entries.ts';
import { indexKeyOf, type Queries, recordOf, replanning } from '../indexes/queries.ts';
import { ClaimHolder } from './claim-holder.ts';
import type { CommittedReader } from './committed-reader.ts';
import type { Committer } from './committer.ts';
import type { Found, ItemReader, Scanned } from './item-reader.ts';
import { type TransactionName, UncertainCommit } from './parallel-commit.ts';
import { checkUnreserved } from './plain-calls.ts';
import { commitOf, type Plan, type PlannedPart, type ShardSpanCheck } from './plan.ts';
import type { Call, Router } from './router.ts';
import { ShardRemoved, TIMEOUT_MS } from './shard-link.ts';

export interface TransactionParts {
  readonly router: Router;
  readonly items: ItemReader;
  readonly reader: CommittedReader;
  readonly committer: Committer;
  readonly queries: Queries;
}

const DATA_END = spanOf(SPACE.data).upper;
const NO_WRITES: readonly Mutation[] = [];
const REFUSED_VALUE: readonly KvError['code'][] = ['KV_DUPLICATE', 'KV_INVALID_VALUE'];
/** Only the transaction's own timeout limits its wait in a queue. */
const NEVER = Number.POSITIVE_INFINITY;

export class StoreAttempt implements Attempt {
  readonly #parts: TransactionParts;
  readonly #claims: ClaimHolder;
  /** Defined while the attempt waits for its claims. */
  #admission: Promise<unknown> | undefined;
  readonly #reading = new Map<Key, Promise<Value>>();
  readonly #found = new Map<Key, Found>();
  readonly #writes = new Map<Key, Mutation>();
  readonly #spans: ShardSpanCheck[] = [];
  #layoutEpoch: number | undefined;
  /** What it tried to commit, for the claims of the next attempt. */
  #plan: Plan | undefined;
  #failure: { readonly reason: unknown } | undefined;
  /** Created for the first wait that an abort must end, because it costs as much as a commit. */
  #controller: AbortController | undefined;

  constructor(parts: TransactionParts, { previous, isolation }: AttemptContext) {
    if (isolation !== 'serializable') {
      const message = `the transactions of a store are always serializable, got isolation '${isolation}'; remove the option`;
      throw new TxnError('TXN_UNSUPPORTED', message);
    }
    const lost = previous instanceof StoreAttempt ? previous : undefined;
    this.#parts = parts;
    this.#claims = lost ? lost.#claims : new ClaimHolder(parts.router);
    if (lost === undefined) return;
    const plan = lost.#plan ?? lost.#planOf([...lost.#writes.values()]);
    const isCurrent = plan.layoutEpoch === parts.router.config.layout.epoch;
    const wanted = isCurrent ? plan : { ...plan, spans: [] };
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

  async range({ span: given, limit, reverse }: Scan): Promise<Row[]> {
    const upper = given.upper === undefined ? DATA_END : SPACE.data + given.upper;
    const span = { lower: SPACE.data + given.lower, upper };
    const own = new Map([...this.#writes].filter(([key]) => contains(span, key)));
    const scanned = await this.#admitted(() =>
      this.#parts.reader.scan(
        {
          spans: (layout) => shardSpansOf(layout, span),
          limit,
          reverse,
          accepts: ({ key }) => !own.has(key),
        },
        'leader',
        this.#call(),
      ),
    );
    const rows = [
      ...scanned.rows.map(({ key, item }) => ({ key, value: item.value })),
      ...[...own.values()].filter(({ type }) => type === 'put'),
    ];
    const result = this.#observe(scanned, rows, span, limit, reverse);
    return result.map(({ key, value }) => [key.slice(1), value]);
  }

  query(request: IndexRequest): Promise<IndexRow[]> {
    const own = new Map(this.#writes);
    return replanning(() => this.#query(request, own));
  }

  async #query(
    { index: name, bounds, limit, reverse }: IndexRequest,
    own: ReadonlyMap<Key, Mutation>,
  ): Promise<IndexRow[]> {
    const { queries, items } = this.#parts;
    const query = await this.#admitted(() => queries.plan(name, bounds as IndexQuery));
    if (limit === 0) return [];
    for (;;) {
      const scan = { spans: query.spans, limit, reverse };
      const scanned = await this.#admitted(() =>
        items.scan({ ...scan, accepts: (row) => !own.has(recordOf(row)) }, 'leader', this.#call()),
      );
      const values = await Promise.all(scanned.rows.map((row) => this.#load(recordOf(row))));
      const rows = scanned.rows.map((row, at) => ({
        key: row.key,
        record: recordOf(row),
        value: values[at],
      }));
      // The read of an expired record has deleted its entry too.
      if (rows.some(({ value }) => value === undefined)) {
        const verdict = await this.#admitted(() => this.#validate(this.#planOf(NO_WRITES)));
        if (verdict === 'changed') throw conflict();
        continue;
      }
      for (const { type, key: record, value } of own.values()) {
        const entries = storedEntriesOf([query.index], record, type === 'put' ? value : undefined);
        for (const { key } of entries) if (contains(query, key)) rows.push({ key, record, value });
      }
      const result = this.#observe(scanned, rows, query, limit, reverse);
      return result.map(({ key, record, value }) => [record.slice(1), value!, indexKeyOf(key)]);
    }
  }

  write(userKey: string, value: Value): void {
    const key = SPACE.data + userKey;
    checkUnreserved(key);
    this.#writes.set(key, value === undefined ? deletion(key) : put(key, value));
  }

  writeExpiring(userKey: string, value: Uint8Array, ttlMs: number): void {
    const key = SPACE.data + userKey;
    checkUnreserved(key);
    this.#writes.set(key, put(key, value, ttlMs));
  }

  commit(): Promise<void> {
    return this.#conclude([...this.#writes.values()]);
  }

  /** The function's error counts only if its reads were consistent. */
  rollback(): Promise<void> {
    return this.#conclude(NO_WRITES);
  }

  abort(reason: unknown): void {
    this.#failure ??= { reason };
    this.#controller?.abort(reason);
  }

  end(reason?: unknown): void {
    if (reason !== undefined || this.#admission) this.abort(reason);
    this.#claims.release();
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
    { pages, layoutEpoch }: Scanned,
    rows: R[],
    span: Span,
    limit: number,
    reverse: boolean,
  ): R[] {
    if ((this.#layoutEpoch ??= layoutEpoch) !== layoutEpoch) throw conflict();
    const result = rows.sort((a, b) => (a.key < b.key === reverse ? 1 : -1)).slice(0, limit);
    const last = result.length === limit ? result.at(-1)!.key : undefined;
    const lower = last !== undefined && reverse ? last : span.lower;
    const upper = last !== undefined && !reverse ? after(last) : span.upper;
    for (const page of pages) {
      const seen = intersection(page, { lower, upper });
      if (seen === undefined) continue;
      const count = page.rows.filter(({ key }) => contains(seen, key)).length;
      this.#spans.push({ ...seen, shard: page.shard, count, sequence: page.sequence });
    }
    return result;
  }

  #planOf(writes: readonly Mutation[]): Plan {
    const checks: Check[] = [];
    for (const [key, { item, sequence }] of this.#found) {
      checks.push({ key, type: item ? 'version' : 'absent', version: item?.version ?? sequence });
    }
    const layoutEpoch = this.#layoutEpoch;
    return { checks, writes, spans: this.#spans, layoutEpoch, isRecorded: writes.length > 0 };
  }

  async #conclude(writes: readonly Mutation[]): Promise<void> {
    const plan = this.#planOf(writes);
    this.#plan ??= plan;
    try {
      if (this.#admission) await this.#admission;
      const verdict = writes.length === 0 ? await this.#validate(plan) : undefined;
      if (verdict === 'valid') return;
      if (verdict === 'changed') throw conflict();
      const contender = { claims: this.#claims, known: (key: Key) => this.#found.get(key) };
      const call = this.#call(this.#claims.id === NO_CLAIM ? TIMEOUT_MS : 2 * TIMEOUT_MS);
      const result = await this.#parts.committer.commit(plan, call, contender);
      if (result.status === 'conflict') throw conflict(result.check);
    } catch (error) {
      // Like an error of the function, a refused value counts only if the reads were consistent.
      const isRefused = error instanceof KvError && REFUSED_VALUE.includes(error.code);
      if (isRefused && writes.length > 0) await this.#conclude(NO_WRITES);
      if (writes.length === 0 && error instanceof UncertainCommit) throw asTxnError(error.cause);
      throw asTxnError(error);
    }
  }

  /** `'deletions'` and `'stale'` leave the decision to a commit without writes. */
  async #validate(plan: Plan): Promise<Verdict> {
    const parts = this.#parts.committer.partsOf(plan);
    const verdicts = await Promise.all(parts.map((part) => this.#verdictOf(plan, part)));
    if (verdicts.includes('changed')) return 'changed';
    if (verdicts.includes('stale')) return 'stale';
    // One part is validated at one instant, so it does not matter what happened before.
    return verdicts.includes('deletions') && parts.length > 1 ? 'deletions' : 'valid';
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
    this.#controller ??= new AbortController();
    if (this.#failure) this.#controller.abort(this.#failure.reason);
    const deadlineMs = this.#parts.router.clock.monotonic() + timeoutMs;
    return { deadlineMs, signal: this.#controller.signal };
  }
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

export function asTxnError(cause: unknown): unknown {
  if (cause instanceof UncertainCommit) {
    const id = publicId(cause.transaction);
    const message = `the transaction may have committed: ${cause.message.replace('; read before retrying', '')}; pass its id to resolveTransaction`;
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
