/**
 * The same request gives the same answer: what is asked twice, since an answer was lost or a button
 * was clicked twice, is done once.
 *
 * Each request carries a key that its sender chose. The beginning is on disk before the operation
 * starts, and the answer before it is given. So after a crash in between it is known that nobody
 * knows whether it was done, and it is not done again blindly.
 *
 * ```
 * nothing ──begin──▶ begun ──answer──▶ answered: the answer, without the operation
 *    ▲                 │
 *    │                 ├── failed: the key is free, and the next request tries again
 *    └─────────────────┤
 *                      └── crashed, or no answer in time: `whenUncertain` decides
 * ```
 *
 * Cost: two durable writes for each new key, one read for each known one. The oldest keys are
 * removed as new ones come.
 */

import { type Clock, systemClock } from '@ds/clock';
import {
  argument,
  callable,
  checkOperation,
  checkOptions,
  type Fields,
  jsonText,
  name,
  object,
  positive,
  required,
  syncFunction,
  text,
  validator,
} from '@ds/internal';
import type { KeyValueStore, Operation } from '@ds/storage';
import { ResilienceError } from './errors.ts';
import { judge } from './classify-error.ts';

export interface IdempotentCallsOptions {
  /** Where keys and answers are kept. Share it with other data: the prefix keeps them apart. */
  readonly store: KeyValueStore;
  /** Begins every key in the store. @default 'idempotency/' */
  readonly prefix?: string | undefined;
  /** How long an answer is remembered, in ms. @default 24 hours */
  readonly keepMs?: number | undefined;
  /** @default systemClock */
  readonly clock?: Clock | undefined;
}

export interface IdempotentOptions<T> {
  /**
   * The request itself, as text. A key that comes again with another request is refused, since the
   * answer would be to the wrong question. @default not compared
   */
  readonly request?: string | undefined;
  /**
   * Called instead of the operation when an earlier one was begun and nobody knows whether it took
   * effect: find out and answer, or do it again where that does no harm.
   * @default `RESILIENCE_UNCERTAIN`
   */
  readonly whenUncertain?: (() => T | PromiseLike<T>) | undefined;
  /**
   * Whether an error leaves open if something was done; answers at once.
   * @default for a `TimeoutError`, an `AbortError`, and a connection that was lost
   */
  readonly isUncertain?: ((error: unknown) => boolean) | undefined;
}

const FIELDS: Fields<IdempotentCallsOptions> = {
  store: required(object<KeyValueStore>('a KeyValueStore', 'get', 'range', 'write')),
  prefix: name,
  keepMs: positive,
  clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
};

const CALL_FIELDS: Fields<IdempotentOptions<unknown>> = {
  request: text,
  whenUncertain: callable,
  isUncertain: syncFunction,
};

const KEY = validator<string>(
  'a string of 1 to 200 characters',
  (value) => typeof value === 'string' && value !== '' && value.length <= 200,
  'string',
);

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** What is kept for a key, as JSON. Without `answer` the operation has begun, and not ended. */
interface Kept {
  readonly at: number;
  readonly request: string | undefined;
  readonly answer?: { readonly value?: unknown };
}

interface Running {
  readonly request: string | undefined;
  readonly answer: Promise<unknown>;
}

/**
 * What is under way, by the store and the key in it: so two that were made for the same store and
 * prefix, such as one for each request, do not both begin.
 */
const RUNNING = new WeakMap<KeyValueStore, Map<string, Running>>();

export class IdempotentCalls {
  readonly #store: KeyValueStore;
  readonly #prefix: string;
  readonly #keepMs: number;
  readonly #clock: Clock;
  /** By the names in the store. */
  readonly #running: Map<string, Running>;

  constructor(options: IdempotentCallsOptions) {
    const given = checkOptions('IdempotentCalls', options, FIELDS);
    this.#store = given.store;
    this.#prefix = given.prefix ?? 'idempotency/';
    this.#keepMs = given.keepMs ?? 24 * 3_600_000;
    this.#clock = given.clock ?? systemClock;
    this.#running = RUNNING.get(given.store) ?? new Map();
    RUNNING.set(given.store, this.#running);
  }

  /**
   * Does `operation`, unless it was done for this key before: then its answer comes again. Whoever
   * asks while it is under way gets the same answer.
   * @param key names the request; 1 to 200 characters, chosen by whoever sends it
   * @param operation answers with what JSON can hold, or with nothing
   * @throws {ResilienceError} `RESILIENCE_KEY_REUSED`, `RESILIENCE_UNCERTAIN`
   */
  async run<T>(
    key: string,
    operation: () => T | PromiseLike<T>,
    options: IdempotentOptions<T> = {},
  ): Promise<T> {
    argument('IdempotentCalls.run: the key', key, KEY);
    checkOperation('IdempotentCalls.run: the operation', operation);
    const given = checkOptions('IdempotentCalls.run', options, CALL_FIELDS);
    const request = given.request === undefined ? undefined : digest(given.request);
    const running = this.#running.get(this.#nameOf(key));
    if (running) {
      checkRequest(key, request, running.request);
      // A copy: whoever changes an answer changes nobody else's.
      return running.answer.then((answer) => structuredClone(answer)) as Promise<T>;
    }
    const kept = this.#read(key);
    if (kept) checkRequest(key, request, kept.request);
    if (kept?.answer) return kept.answer.value as T;
    const work = kept ? (given.whenUncertain ?? (() => refuse(key))) : operation;
    const isUncertain = given.isUncertain ?? hasNoAnswer;
    // It is noted as running before anything is awaited, so that two cannot begin.
    const answer = this.#do(key, request, kept, work, isUncertain).finally(() =>
      this.#running.delete(this.#nameOf(key)),
    );
    this.#running.set(this.#nameOf(key), { request, answer });
    return answer as Promise<T>;
  }

  async #do(
    key: string,
    request: string | undefined,
    before: Kept | undefined,
    work: () => unknown,
    isUncertain: (error: unknown) => boolean,
  ): Promise<unknown> {
    const begun: Kept = before ?? { at: this.#clock.now(), request };
    if (!before) {
      await this.#write([...this.#removalOfOld(), ...this.#record(key, begun)]);
    }
    let value: unknown;
    try {
      value = await work();
    } catch (error) {
      const leavesOpen = before !== undefined || judge('isUncertain', isUncertain, error);
      if (!leavesOpen) await this.#write(this.#removal(key, begun));
      throw error;
    }
    const answer = value === undefined ? {} : { value };
    if (value !== undefined) jsonText('IdempotentCalls.run: the answer', value);
    await this.#write(this.#record(key, { ...begun, answer }));
    return value;
  }

  #read(key: string): Kept | undefined {
    const bytes = this.#store.get(this.#keyOf(key));
    if (!bytes) return undefined;
    const kept = JSON.parse(decoder.decode(bytes)) as Kept;
    return kept.at + this.#keepMs <= this.#clock.now() ? undefined : kept;
  }

  #write(batch: readonly Operation[]): Promise<void> {
    return this.#store.write(batch, { durable: true });
  }

  #record(key: string, kept: Kept): Operation[] {
    const value = encoder.encode(JSON.stringify(kept));
    return [
      { type: 'put', key: this.#keyOf(key), value },
      { type: 'put', key: this.#timeOf(kept.at, key), value: encoder.encode(key) },
    ];
  }

  #removal(key: string, { at }: Kept): Operation[] {
    return [
      { type: 'delete', key: this.#keyOf(key) },
      { type: 'delete', key: this.#timeOf(at, key) },
    ];
  }

  /** Two for each new key: so the old ones go faster than new ones come. */
  *#removalOfOld(): Iterable<Operation> {
    const before = this.#timeOf(Math.max(0, this.#clock.now() - this.#keepMs), '');
    const old = { gte: encoder.encode(`${this.#prefix}at/`), lt: before, limit: 2 };
    for (const entry of this.#store.range(old)) {
      const key = decoder.decode(entry.value);
      yield { type: 'delete', key: entry.key };
      // The key may have come again since: that record is younger, and stays.
      if (!this.#running.has(this.#nameOf(key)) && !this.#read(key)) {
        yield { type: 'delete', key: this.#keyOf(key) };
      }
    }
  }

  /** The word keeps prefix and key apart: `a` and `bc` are not `ab` and `c`. */
  #nameOf(key: string): string {
    return `${this.#prefix}key/${key}`;
  }

  #keyOf(key: string): Uint8Array {
    return encoder.encode(this.#nameOf(key));
  }

  /** In the order of time: all numbers have the same length. */
  #timeOf(at: number, key: string): Uint8Array {
    return encoder.encode(
      `${this.#prefix}at/${Math.floor(at).toString().padStart(16, '0')}/${key}`,
    );
  }
}

function checkRequest(key: string, request: string | undefined, before: string | undefined): void {
  if (request === before || request === undefined || before === undefined) return;
  const message = `the key ${JSON.stringify(key)} came before, with another request`;
  throw new ResilienceError('RESILIENCE_KEY_REUSED', message);
}

function refuse(key: string): never {
  throw new ResilienceError(
    'RESILIENCE_UNCERTAIN',
    `the request ${JSON.stringify(key)} was begun, and nobody knows whether it took effect`,
  );
}

/**
 * Codes of Node and of its `fetch` for a connection that ended before the answer: the request may
 * have arrived. One that was never made, such as `ECONNREFUSED`, leaves nothing open.
 */
const LOST = new Set([
  ...['ECONNRESET', 'ECONNABORTED', 'EPIPE', 'ETIMEDOUT', 'ERR_STREAM_PREMATURE_CLOSE'],
  ...['UND_ERR_SOCKET', 'UND_ERR_HEADERS_TIMEOUT', 'UND_ERR_BODY_TIMEOUT'],
]);

/** Also looks at what caused the error, since `fetch` says no more than that it failed. */
function hasNoAnswer(error: unknown): boolean {
  let each = error as { name?: unknown; code?: unknown; cause?: unknown } | null | undefined;
  for (let depth = 0; each && depth < 5; depth += 1) {
    if (each.name === 'TimeoutError' || each.name === 'AbortError') return true;
    if (LOST.has(each.code as string)) return true;
    each = each.cause as typeof each;
  }
  return false;
}

/** Enough to notice a mistake: two sums of 32 bits, and the length. */
function digest(request: string): string {
  let one = 0x811c9dc5;
  let two = 0x9e3779b9;
  for (let at = 0; at < request.length; at += 1) {
    const code = request.charCodeAt(at);
    one = Math.imul(one ^ code, 0x01000193);
    two = Math.imul(two ^ code, 0x85ebca6b) ^ (two >>> 15);
  }
  return `${(one >>> 0).toString(36)}.${(two >>> 0).toString(36)}.${request.length}`;
}
