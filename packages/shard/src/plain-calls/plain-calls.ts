/**
 * Lets plain calls, which are those outside transactions, share keys with the transactions of
 * `@ds/txn`. This costs nothing in a store without transactions. A committing transaction leaves an
 * intent in each key that it writes, which holds the old and the new value.
 *
 * - A read returns the committed value of an intent, and hides the protocol's own keys.
 * - An unconditional put is still one write, and may overwrite an intent. The transaction checks
 *   its intents while it validates. So it either runs again, or is ordered before the put.
 * - A write whose condition or index entries depend on an intent waits for that transaction's
 *   outcome.
 * - A delete first changes the key by which transactions validate their reads of absent keys. It
 *   does so once this router knows that the store has transactions, which a shard tells it in time
 *   (routing/transaction-flag.ts).
 * - A write waits while a transaction that keeps losing conflicts has claimed its key
 *   (claimed-keys.ts).
 *
 * The calls that `@ds/txn` itself makes are marked `asStored`, and pass through unchanged.
 */

import { sleep } from '@ds/clock';
import { backoffMs, byteString } from '@ds/internal';
import {
  type CheckedWrite,
  type Entry,
  KvError,
  type Page,
  type PageRequest,
  type ReadCall,
  type Version,
  type WriteCall,
} from '@ds/kv';
import {
  asStored,
  committedPage,
  conditionalOn,
  escaped,
  isAsStored,
  isReservedKey,
  mayBeInternal,
  RESERVED_PREFIX,
  readThrough,
  TOMBSTONE,
} from '@ds/kv/internal';
import { hasCode } from '../errors.ts';
import { showKey, successor } from '../format/keys.ts';
import type { Calls } from '../routing/pinned.ts';
import type { Router } from '../routing/router.ts';
import { MetTransaction, NeedsVersions } from '../routing/transaction-flag.ts';
import { ClaimedKeys } from './claimed-keys.ts';
import { IntentResolver } from './intent-resolver.ts';

/** Every coordinator reads this key when it opens. */
const HORIZON = `${RESERVED_PREFIX}horizon`;
const MAX_BACKOFF_MS = 50;

const isProtocolKey = (key: Uint8Array): boolean => key[0] === 0 && isReservedKey(key);

export class PlainCalls {
  readonly intents: IntentResolver;
  readonly #router: Router;
  readonly #stored: Calls;
  readonly #claims: ClaimedKeys;

  constructor(router: Router, stored: Calls) {
    this.#router = router;
    this.#stored = stored;
    this.intents = new IntentResolver(router, stored);
    this.#claims = new ClaimedKeys(router, this.intents);
  }

  get(key: Uint8Array, call: ReadCall): Promise<Entry | undefined> {
    const reading = this.#stored.get(key, call);
    if (isProtocolKey(key)) {
      if (byteString(key) === HORIZON) this.#noteCoordinator(call);
      return reading;
    }
    if (this.#router.showsIntents || isAsStored(call)) return reading;
    return reading.then((entry) =>
      entry && mayBeInternal(entry) ? this.committed(entry, call.signal) : entry,
    );
  }

  async range(request: PageRequest, call: ReadCall): Promise<Page> {
    const page = await this.#stored.range(request, call);
    if (this.#router.showsIntents || isAsStored(call)) return page;
    if (!page.entries.some(mayBeInternal)) return page;
    const committed = (entry: Entry) => this.committed(entry, call.signal);
    return committedPage(page, request.limit, committed, (key, limit) => {
      const rest = request.reverse ? { lt: key } : { gte: successor(key) };
      return this.#stored.range({ ...request, ...rest, limit }, call);
    });
  }

  write(given: readonly CheckedWrite[], call: WriteCall): Promise<Version> {
    if (given.some(({ key }) => isProtocolKey(key))) this.#noteCoordinator(call);
    if (this.#router.showsIntents || isAsStored(call)) return this.#stored.write(given, call);
    const writes = given.map(escaped);
    const turn = this.#claims.turnOf(given, call.signal);
    return turn ? turn.then(() => this.#send(writes, call)) : this.#send(writes, call);
  }

  /** The user's view of a stored entry. Never waits for a transaction. */
  async committed(entry: Entry, signal: AbortSignal | undefined): Promise<Entry | undefined> {
    const { key } = entry;
    if (isReservedKey(key)) return undefined;
    const get = (which: Uint8Array) => this.intents.get(which, signal);
    const found = await readThrough(entry, () => get(key), get);
    if (found?.side) this.#router.hasTransactions = true;
    return found?.value && { ...found.source, value: found.value, version: found.version };
  }

  /**
   * Notes that `@ds/txn` uses this router. Its calls carry the `asStored` mark, but a wrapper that
   * copies the options drops the mark. `@ds/txn` would then get the committed value of an intent,
   * and miss that a transaction is in progress. So after one unmarked call, this router shows
   * intents to all callers.
   */
  #noteCoordinator(call: ReadCall | WriteCall): void {
    this.#router.transactionFlags.noteCoordinator();
    if (!isAsStored(call)) this.#router.showsIntents = true;
  }

  #send(writes: readonly CheckedWrite[], call: WriteCall): Promise<Version> {
    if (writes.some((write) => this.mustReadFirst(write)))
      return this.#writeAfterReading(writes, call);
    const sent = writes.some(removesKey) ? { ...call, unannounced: 'blind' as const } : call;
    return this.#stored.write(writes, sent).catch((error) => {
      if (error instanceof MetTransaction) this.#router.hasTransactions = true;
      else if (!(error instanceof NeedsVersions)) throw error;
      return this.#writeAfterReading(writes, call);
    });
  }

  /**
   * Whether a write must first read its key, to wait for a transaction that is changing it.
   * Conditions other than `'exists'` normally need no such read: they fail on a transaction's
   * intent, and the router then reads the key anyway. Under a fixed map it does not, so they read
   * first.
   */
  mustReadFirst({ type, if: condition }: CheckedWrite): boolean {
    const { hasTransactions, map } = this.#router;
    // An intent and a tombstone satisfy this condition, although the key may be absent.
    if (condition === 'exists') return true;
    return hasTransactions && (type === 'delete' || (map.fixed && condition !== undefined));
  }

  async #writeAfterReading(writes: readonly CheckedWrite[], call: WriteCall): Promise<Version> {
    const { clock, options } = this.#router;
    const { fence, bookmark, signal } = call;
    const untilMs = clock.monotonic() + options.timeoutMs;
    for (let attempt = 0; ; attempt += 1) {
      const found = await Promise.all(
        writes.map(({ key }) => this.intents.settled(key, { fence, bookmark, signal }, untilMs)),
      );
      let steps = writes.map((write, index) => conditionalOn(found[index], write, index));
      const removes = steps.some(removesKey);
      const mustAnnounce = removes && this.#router.hasTransactions;
      const unannounced = removes && !mustAnnounce ? 'versioned' : undefined;
      if (mustAnnounce && !(await this.intents.announceDeletion(signal))) {
        steps = steps.map((step) =>
          removesKey(step) ? { ...step, type: 'put', value: TOMBSTONE } : step,
        );
      }
      const useReserve = call.useReserve || writes.every(({ type }) => type !== 'put');
      try {
        return await this.#stored.write(steps, asStored({ ...call, useReserve, unannounced }));
      } catch (error) {
        if (error instanceof MetTransaction) this.#router.hasTransactions = true;
        else if (!hasCode(error, 'KV_CONFLICT')) throw error;
        if (clock.monotonic() >= untilMs) {
          const message = `other writers kept changing ${showKey(writes[0]!.key)} for ${options.timeoutMs} ms; the call had no effect; retry, or use a transaction, which queues`;
          throw new KvError('KV_UNAVAILABLE', message, { cause: error });
        }
      }
      if (attempt > 0)
        await sleep(clock, options.random() * backoffMs(attempt, 1, MAX_BACKOFF_MS), signal);
    }
  }
}

function removesKey({ type, if: condition }: CheckedWrite): boolean {
  return type === 'delete' && condition !== 'absent';
}
