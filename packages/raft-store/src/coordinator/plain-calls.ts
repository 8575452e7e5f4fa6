/** The `Kv` calls of a store. `createKv` has validated their arguments, and nothing does so again. */

import { byteString, showKey } from '@ds/internal';
import {
  type CheckedWrite,
  type Condition,
  type Entry,
  type Fence,
  KvError,
  MAX_PAGE_BYTES,
  type Page,
  type PageRequest,
  type ReadCall,
  type Version,
  type WriteCall,
} from '@ds/kv';
import { utf8 } from '../format/codec.ts';
import { entryOf, type Item } from '../format/items.ts';
import { dataKey, type Key, SPACE, type Span, spanOf, userKeyOf } from '../format/keys.ts';
import type { Level } from '../format/messages.ts';
import type { Check, Mutation } from '../format/operations.ts';
import { deletion, put } from '../format/operations.ts';
import { shardSpansOf } from '../format/placement.ts';
import { assert } from '../invariant.ts';
import { ClaimHolder } from './claim-holder.ts';
import { type CommittedReader, isReserved } from './committed-reader.ts';
import type { CommitResult, Committer, FailedCheck } from './committer.ts';
import { checkOfRead } from './item-reader.ts';
import type { Plan } from './plan.ts';
import type { Call, Router } from './router.ts';

/** How a caller's writes become mutations, and how it sees items. */
export interface Dialect {
  readonly isLegacy: boolean;
  mutationOf(write: CheckedWrite, key: Key): Mutation;
  viewOf?(key: Key, item: Item): Uint8Array;
}

export const CURRENT: Dialect = {
  isLegacy: false,
  mutationOf(write, key) {
    checkUnreserved(key);
    return write.type === 'put' ? put(key, write.value, write.ttlMs) : deletion(key);
  },
};

const DATA_END = spanOf(SPACE.data).upper;
/**
 * A version, with an optional prefix that is ignored. The router of a legacy store put the shard's number
 * and a colon before each version, and callers may still hold those after a conversion.
 */
const VERSION = /^(?:\d+:)?([1-9]\d{0,14})$/;
const NO_CHECKS: readonly Check[] = [];

export class PlainCalls {
  readonly #router: Router;
  readonly #reader: CommittedReader;
  readonly #committer: Committer;
  readonly #dialect: Dialect;

  constructor(router: Router, reader: CommittedReader, committer: Committer, dialect: Dialect) {
    this.#router = router;
    this.#reader = reader;
    this.#committer = committer;
    this.#dialect = dialect;
  }

  async get(key: Uint8Array, options: ReadCall): Promise<Entry | undefined> {
    const call = this.#router.begin(options.signal, options.bookmark);
    const stored = dataKey(key);
    const { item } = await this.#reader.get(stored, levelOf(options), call);
    if (options.fence.length > 0) await this.#checkFence(options.fence, call);
    return item && entryOf(key, this.#view(stored, item));
  }

  async range(page: PageRequest, options: ReadCall): Promise<Page> {
    const { limit, reverse } = page;
    const call = this.#router.begin(options.signal, options.bookmark);
    const span = spanOfPage(page);
    const { rows, mayContinue } = await this.#reader.scan(
      {
        spans: (layout) => shardSpansOf(layout, span),
        limit: limit + 1,
        reverse,
        maxBytes: MAX_PAGE_BYTES,
      },
      levelOf(options),
      call,
    );
    if (options.fence.length > 0) await this.#checkFence(options.fence, call);
    const entries = rows
      .slice(0, limit)
      .map(({ key, item }) => entryOf(userKeyOf(key), this.#view(key, item)));
    return { entries, more: rows.length > limit || mayContinue };
  }

  async write(given: readonly CheckedWrite[], options: WriteCall): Promise<Version> {
    const { fence, signal, bookmark, useReserve } = options;
    const { isLegacy } = this.#dialect;
    const writes: Mutation[] = [];
    /** Maps each check to the position of its write in the batch, or to -1 for a fence. */
    let conditions: Map<Check, number> | undefined;
    let ttlKeepers: Set<Key> | undefined;
    for (const { key, version } of fence) {
      conditions ??= new Map();
      conditions.set(checkOf(dataKey(key), { version }), -1);
    }
    for (let position = 0; position < given.length; position += 1) {
      const write = given[position]!;
      const key = dataKey(write.key);
      if (write.type !== 'check') writes.push(this.#dialect.mutationOf(write, key));
      if (write.type === 'put' && write.keepTtl) ttlKeepers = (ttlKeepers ?? new Set()).add(key);
      if (write.if === undefined) continue;
      conditions ??= new Map();
      conditions.set(checkOf(key, write.if), position);
    }
    const call = this.#router.begin(signal, bookmark);
    // A bookmark of another store must be rejected before the write.
    if (bookmark) this.#router.seenOf(bookmark, 0);
    const checks = conditions ? [...conditions.keys()] : NO_CHECKS;
    const plan = { checks, writes, useReserve, isLegacy, bypassesClaims: isLegacy };
    const result = await (ttlKeepers
      ? this.#commitKeepingTtls(plan, ttlKeepers, call)
      : this.#committer.commit(plan, call));
    if (result.status === 'committed') return String(result.version);
    // Only one failed check is reported. If it is a condition, a fence on another shard may have
    // failed too, and `KV_FENCED` takes precedence.
    const position = conditions!.get(result.check!)!;
    if (position >= 0 && fence.length > 0) await this.#checkFence(fence, call);
    throw refusalOf(result, position);
  }

  async increment(
    userKey: Uint8Array,
    amount: number,
    ttlMs: number | undefined,
    signal: AbortSignal | undefined,
  ): Promise<number> {
    const key = dataKey(userKey);
    checkUnreserved(key);
    const write: Mutation = { ...put(key, utf8(String(amount)), ttlMs), type: 'increment' };
    const plan = { checks: NO_CHECKS, writes: [write] };
    const result = await this.#committer.commit(plan, this.#router.begin(signal));
    assert(result.status === 'committed', 'a commit without checks has no conflict');
    assert(result.counter !== undefined, 'the outcome of an increment has its counter');
    return result.counter;
  }

  /** For a restore, whose expiry times are absolute. */
  async restore(
    { key, value, expiresAtMs = 0 }: Entry,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const writes = [{ ...put(dataKey(key), value), expiresAtMs }];
    await this.#committer.commit({ checks: NO_CHECKS, writes }, this.#router.begin(signal));
  }

  /** Writes `keys` with the expiry times that it reads, and starts again if one of them has changed. */
  async #commitKeepingTtls(plan: Plan, keys: ReadonlySet<Key>, call: Call): Promise<CommitResult> {
    const claims = new ClaimHolder(this.#router);
    const read = async (key: Key) =>
      [key, await this.#reader.get(key, 'leader', { ...call, bookmark: undefined })] as const;
    try {
      for (;;) {
        const found = new Map(await Promise.all([...keys].map(read)));
        const own = new Set([...found].map(([key, each]) => checkOfRead(key, each)));
        const writes = plan.writes.map((write) => keepingTtl(write, found.get(write.key)?.item));
        const full = { ...plan, checks: [...plan.checks, ...own], writes };
        const result = await this.#committer.commit(full, call, { claims, keepsDeadline: true });
        if (result.status === 'committed' || (result.check && !own.has(result.check)))
          return result;
        this.#router.checkTime(call, 'other writes kept changing its keys');
        const parts = this.#committer.partsOf(full);
        if (!claims.covers(parts)) await claims.acquire(full, parts, call);
      }
    } finally {
      claims.release();
    }
  }

  #view(key: Key, item: Item): Item {
    const { viewOf } = this.#dialect;
    return viewOf ? { ...item, value: viewOf(key, item) } : item;
  }

  /**
   * Checks the fences after a read. That suffices: each fence's key had its version before the
   * call, and a key never returns to an earlier version. So if it still has that version, it also
   * had it during the read.
   */
  async #checkFence(fence: readonly Fence[], call: Call): Promise<void> {
    const found = await Promise.all(
      fence.map(({ key }) => this.#reader.get(dataKey(key), 'linearizable', call)),
    );
    for (const [position, { key, version }] of fence.entries()) {
      const current = found[position]!.item?.version ?? 0;
      if (current === 0 || current !== numberOf(version)) throw fenced(key, current);
    }
  }
}

/** `write` with the expiry time of the item that it replaces, if that has one. */
export function keepingTtl(write: Mutation, former: Item | undefined): Mutation {
  return former?.expiresAtMs ? { ...write, ttlMs: 0, expiresAtMs: former.expiresAtMs } : write;
}

export function spanOfPage({ gte, lt }: PageRequest): Span {
  return { lower: dataKey(gte), upper: lt ? SPACE.data + byteString(lt) : DATA_END };
}

export function checkUnreserved(key: Key): void {
  if (!isReserved(key)) return;
  const shown = showKey(userKeyOf(key));
  throw new RangeError(`the key ${shown} is reserved for transactions; choose another`);
}

function levelOf({ consistency, fence }: ReadCall): Level {
  return fence.length > 0 || consistency === 'quorum' ? 'linearizable' : consistency;
}

function checkOf(key: Key, condition: Condition): Check {
  if (typeof condition === 'string') return { key, type: condition, version: 0 };
  return { key, type: 'version', version: numberOf(condition.version) };
}

/** No key ever has version 0. */
function numberOf(version: Version): number {
  return Number(VERSION.exec(version)?.[1] ?? 0);
}

function refusalOf({ check, version = 0 }: FailedCheck, index: number): KvError {
  const key = userKeyOf(check!.key);
  if (index < 0) return fenced(key, version);
  const message = `condition failed: ${stateOf(key, version)}; read the key again and retry`;
  return new KvError('KV_CONFLICT', message, { key, version: versionOf(version), index });
}

function fenced(key: Uint8Array, version: number): KvError {
  const message = `fence failed: ${stateOf(key, version)}; the call had no effect`;
  return new KvError('KV_FENCED', message, { key, version: versionOf(version) });
}

function versionOf(version: number): Version | undefined {
  return version === 0 ? undefined : String(version);
}

function stateOf(key: Uint8Array, version: number): string {
  return `key ${showKey(key)} ${version === 0 ? 'is absent' : `has version ${version}`}`;
}
