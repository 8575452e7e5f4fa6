/**
 * One execution of a transaction's function, and the `tx` that the function receives.
 *
 * Invariants: calls reach the attempt in call order; the first failure aborts the attempt; no call
 * is accepted after the function has ended; no returned promise causes an unhandled rejection.
 */
import { isPlainObject, orAborted } from '@ds/internal';
import type { Attempt, IndexRequest, JournalAppend, Maybe, Scan, Value } from './attempt.ts';
import { type CallOptions, checkCallOptions } from './call-options.ts';
import type { Codec } from './codec.ts';
import { TxnError } from './errors.ts';
import type { Key } from './keys.ts';
import type {
  DistributedTransaction,
  Encoding,
  IndexQuery,
  RangeOptions,
  SerialTransaction,
} from './transactions.ts';

/** Shared by all executions of one `openTransactions`. */
export interface Environment {
  readonly codec: Codec;
  readonly maxBytes: number;
  readonly concurrentCalls: boolean;
  /** Times out the transactions that are past their deadline. */
  expire(): void;
}

/** A call of `tx`, after validation. */
type Operation<A, B> = (execution: Execution, first: A, second: B) => Maybe<unknown>;

export const RESOLVED: Promise<void> = /* @__PURE__ */ Promise.resolve();
const ignore = (): void => {};
/** A loop of calls that never wait starves the timers, so calls check the deadline too. */
const CALLS_PER_CLOCK_READ = 256;

export class Execution {
  readonly attempt: Attempt;
  readonly codec: Codec;
  /** Counts the calls of `tx`. */
  calls = 0;
  /** Why the attempt was aborted. Boxed, because any value can be thrown. */
  failure: { readonly reason: unknown } | undefined = undefined;
  /** Whether the function has ended or was abandoned. */
  ended = false;
  /** Set when the commit is known to have succeeded. */
  hasCommitted = false;
  /** Resolves when all calls so far have settled; `undefined` if they have. */
  pending: Promise<unknown> | undefined = undefined;
  readonly #environment: Environment;
  #bytes = 0;
  #controller: AbortController | undefined;

  constructor(attempt: Attempt, environment: Environment) {
    this.attempt = attempt;
    this.codec = environment.codec;
    this.#environment = environment;
  }

  /** Created on first use, because a signal costs more than a short transaction. */
  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.failure) this.#controller.abort(this.failure.reason);
    return this.#controller.signal;
  }

  /** Aborts the attempt and returns `reason`. */
  fail(reason: unknown): unknown {
    this.failure ??= { reason };
    this.attempt.abort(reason);
    this.#controller?.abort(reason);
    return reason;
  }

  get(given: unknown): Maybe<unknown> {
    const key = this.codec.key(given);
    this.#count(key.length);
    return this.#submit(read, key, undefined);
  }

  range(options: RangeOptions | undefined): Maybe<unknown> {
    const scan = this.codec.scan(options);
    if (scan === undefined) return [];
    this.#count(scan.span.lower.length + (scan.span.upper?.length ?? 1));
    return this.#submit(readRange, scan, undefined);
  }

  query(index: unknown, query: IndexQuery | undefined): Maybe<unknown> {
    const request = this.codec.indexRequest(index, query);
    this.#count(request.index.length);
    return this.#submit(readIndex, request, undefined);
  }

  queryPage(
    index: unknown,
    query: (IndexQuery & { cursor?: unknown }) | undefined,
  ): Maybe<unknown> {
    const { cursor, ...rest } = query ?? {};
    const request = this.codec.indexRequest(index, isPlainObject(query) ? rest : query);
    this.#count(request.index.length);
    return this.#submit(
      readIndexPage,
      { ...request, bounds: { ...request.bounds, cursor } },
      undefined,
    );
  }

  write(givenKey: unknown, givenValue: unknown, isPut: boolean): Maybe<unknown> {
    const key = this.codec.key(givenKey);
    const value = isPut ? this.codec.encode(key, givenValue) : undefined;
    this.#count(key.length + (value?.length ?? 0));
    return this.#submit(write, key, value);
  }

  put(givenKey: unknown, givenValue: unknown, { ttlMs, keepTtl }: CallOptions): Maybe<unknown> {
    if (ttlMs === undefined && !keepTtl) return this.write(givenKey, givenValue, true);
    const key = this.codec.key(givenKey);
    const value = this.codec.encode(key, givenValue);
    this.#count(key.length + value.length);
    const { attempt } = this;
    if (keepTtl && attempt.writeKeepingTtl) return attempt.writeKeepingTtl(key, value, ttlMs);
    if (!keepTtl && attempt.writeExpiring) return attempt.writeExpiring(key, value, ttlMs!);
    const option = ttlMs === undefined ? 'keepTtl' : 'ttlMs';
    const message = `this store has no TTLs; remove ${option}, or use a cluster's 'raft' store`;
    throw new TxnError('TXN_UNSUPPORTED', message);
  }

  append(request: JournalAppend): Maybe<unknown> {
    if (this.attempt.append === undefined) {
      const message =
        "this store cannot commit jobs, messages or sagas; use a cluster's 'raft' store, and convert a legacy one with stores.alter()";
      throw new TxnError('TXN_UNSUPPORTED', message);
    }
    this.#count(this.attempt.append(request));
    return request.once === undefined
      ? undefined
      : this.#submit(claimOnce, request.once, undefined);
  }

  /** Treats `call` as a call of `tx`: the commit waits for it, and its failure aborts the attempt. */
  dependOn(call: Promise<unknown>): void {
    if (!this.ended) this.#track(call, this.pending);
  }

  /** Throws unless the function may still use `tx`. */
  check(): void {
    this.calls += 1;
    if (this.calls % CALLS_PER_CLOCK_READ === 0) this.#environment.expire();
    if (this.ended) {
      throw new TxnError(
        'TXN_ENDED',
        'the transaction has ended; use tx only inside its function, and await all work there',
        this.failure && { cause: this.failure.reason },
      );
    }
    if (this.failure) throw this.failure.reason;
  }

  /** Handles the error of a call. A call after the end must not disturb the commit. */
  refuse(error: unknown): unknown {
    return this.ended ? error : this.fail(error);
  }

  #count(bytes: number): void {
    this.#bytes += bytes;
    const { maxBytes } = this.#environment;
    if (this.#bytes <= maxBytes) return;
    throw new TxnError(
      'TXN_TOO_LARGE',
      `the transaction has ${this.#bytes} bytes, above the limit of ${maxBytes}; split it into smaller transactions`,
    );
  }

  #submit<A, B>(operation: Operation<A, B>, first: A, second: B): Maybe<unknown> {
    const earlier = this.pending;
    const isQueued = earlier !== undefined && !this.#environment.concurrentCalls;
    const result = isQueued
      ? this.#after(earlier, operation, first, second)
      : operation(this, first, second);
    if (result instanceof Promise) this.#track(result, isQueued ? undefined : earlier);
    return result;
  }

  #after<A, B>(earlier: Promise<unknown>, operation: Operation<A, B>, first: A, second: B) {
    return earlier.then(() => {
      if (this.failure) throw this.failure.reason;
      return operation(this, first, second);
    });
  }

  #track(result: Promise<unknown>, concurrent: Promise<unknown> | undefined): void {
    const settle = (): unknown => {
      if (concurrent === undefined && this.pending === pending) this.pending = undefined;
      return concurrent;
    };
    const pending: Promise<unknown> = result.then(settle, (error) => {
      this.fail(error);
      return settle();
    });
    this.pending = pending;
  }
}

function read({ attempt, codec }: Execution, key: Key): Maybe<unknown> {
  const value = attempt.get(key);
  if (value instanceof Promise) return value.then((found) => codec.decode(key, found));
  return codec.decode(key, value);
}

function readRange({ attempt, codec }: Execution, scan: Scan): Maybe<unknown> {
  const rows = attempt.range(scan);
  return rows instanceof Promise ? rows.then((found) => codec.entries(found)) : codec.entries(rows);
}

function readIndex({ attempt, codec }: Execution, request: IndexRequest): Promise<unknown> {
  if (attempt.query) return attempt.query(request).then((rows) => codec.indexEntries(rows));
  const message = `a store has no indexes, so '${request.index}' cannot be queried; open the transactions on an indexed kv`;
  throw new TxnError('TXN_UNSUPPORTED', message);
}

async function readIndexPage(
  { attempt, codec }: Execution,
  request: IndexRequest,
): Promise<unknown> {
  if (attempt.queryPage === undefined) {
    throw new TxnError(
      'TXN_UNSUPPORTED',
      "this store has no pages of queries; use a cluster's 'raft' store",
    );
  }
  const { rows, ...rest } = await attempt.queryPage(request);
  return { entries: codec.indexEntries(rows), ...rest };
}

function write({ attempt }: Execution, key: Key, value: Value): Maybe<void> {
  return attempt.write(key, value);
}

function claimOnce({ attempt }: Execution, name: string): Promise<void> {
  return attempt.claimOnce!(name);
}

type Method = 'get' | 'range' | 'query' | 'queryPage' | 'put' | 'delete' | 'append';

function call(
  execution: Execution,
  method: Method,
  first: unknown,
  second?: unknown,
  options?: unknown,
): unknown {
  try {
    execution.check();
    const checked = checkCallOptions(method, options);
    const { signal } = checked;
    signal?.throwIfAborted();
    const result = dispatch(execution, method, first, second, checked);
    if (signal === undefined || !(result instanceof Promise)) return result;
    // An aborted call has failed, so it aborts the attempt.
    const waiting = orAborted(result, signal);
    execution.dependOn(waiting);
    return waiting;
  } catch (error) {
    throw execution.refuse(error);
  }
}

function dispatch(
  execution: Execution,
  method: Method,
  first: unknown,
  second: unknown,
  options: CallOptions,
): Maybe<unknown> {
  if (method === 'get') return execution.get(first);
  if (method === 'put') return execution.put(first, second, options);
  if (method === 'append') return execution.append(first as JournalAppend);
  if (method === 'range') return execution.range(first as RangeOptions | undefined);
  if (method === 'query') return execution.query(first, second as IndexQuery | undefined);
  if (method === 'queryPage') return execution.queryPage(first, second as IndexQuery | undefined);
  return execution.write(first, undefined, false);
}

export class AsyncTx implements DistributedTransaction<Encoding> {
  readonly attempt: number;
  readonly #execution: Execution;

  constructor(execution: Execution, attempt: number) {
    this.#execution = execution;
    this.attempt = attempt;
  }

  get signal(): AbortSignal {
    return this.#execution.signal;
  }

  get(key: unknown, options?: unknown): Promise<never> {
    return this.#call('get', key, undefined, options);
  }

  range(bounds?: RangeOptions, options?: unknown): Promise<never> {
    return this.#call('range', bounds, undefined, options);
  }

  query(index: unknown, query?: IndexQuery, options?: unknown): Promise<never> {
    return this.#call('query', index, query, options);
  }

  put(key: unknown, value: unknown, options?: unknown): Promise<void> {
    return this.#call('put', key, value, options);
  }

  delete(key: unknown, options?: unknown): Promise<void> {
    return this.#call('delete', key, undefined, options);
  }

  /** For the collections of a cluster, whose queries have the cursors of their store. */
  queryPage(index: unknown, query?: IndexQuery, options?: unknown): Promise<never> {
    return this.#call('queryPage', index, query, options);
  }

  /** For the journal of a cluster, which finds this method by its name. */
  appendToJournal(request: JournalAppend): Promise<void> {
    return this.#call('append', request, undefined, undefined);
  }

  /** For the services of a cluster, which wait for the records of a committed transaction. */
  get hasCommitted(): boolean {
    return this.#execution.hasCommitted;
  }

  /** For the services of a cluster, whose calls can fail before they reach `appendToJournal`. */
  dependOn(call: Promise<unknown>): void {
    this.#execution.dependOn(call);
  }

  #call(method: Method, first: unknown, second: unknown, options: unknown): Promise<never> {
    try {
      const result = call(this.#execution, method, first, second, options);
      return (result === undefined ? RESOLVED : Promise.resolve(result)) as Promise<never>;
    } catch (error) {
      // `run` reports the failure, so the function need not await the call.
      const rejected = Promise.reject(error);
      rejected.catch(ignore);
      return rejected;
    }
  }
}

/** Its attempt never waits. */
export class SerialTx implements SerialTransaction<Encoding> {
  readonly #execution: Execution;

  constructor(execution: Execution) {
    this.#execution = execution;
  }

  get(key: unknown, options?: unknown): never {
    return call(this.#execution, 'get', key, undefined, options) as never;
  }

  range(bounds?: RangeOptions, options?: unknown): never {
    return call(this.#execution, 'range', bounds, undefined, options) as never;
  }

  put(key: unknown, value: unknown, options?: unknown): void {
    call(this.#execution, 'put', key, value, options);
  }

  delete(key: unknown, options?: unknown): void {
    call(this.#execution, 'delete', key, undefined, options);
  }
}
