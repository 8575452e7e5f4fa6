/**
 * Commits a plan. Every write of a store comes through here: a put, a batch, a transaction.
 *
 * If a shard refuses the commit for one of the reasons below, the committer removes the cause and
 * tries again. Its caller therefore sees a conflict only if what it has read or required has
 * changed:
 *
 *     contended       wait in the shards' queues
 *     stale           fetch the configuration
 *     unsettled       delete the expired key, or resolve a legacy intent
 *     needs-entries   add the entries of global indexes
 */

import { orAborted } from '@ds/internal';
import { KvError } from '@ds/kv';
import { compareBytes } from '@ds/storage/internal';
import type { Config } from '../format/config.ts';
import { type Item, isOverdue } from '../format/items.ts';
import type { Key } from '../format/keys.ts';
import { BYPASS_CLAIMS, type Check, deletion, NO_CLAIM } from '../format/operations.ts';
import type { Committed } from '../format/outcomes.ts';
import { storedEntriesOf, UnindexableError } from '../indexes/entries.ts';
import {
  type Addition,
  duplicate,
  type Extended,
  recordOf,
  unlink,
  withEntries,
  writesIndexedValue,
} from '../indexes/global-entries.ts';
import { isOfRetiredIndex, needsOwnCheck } from '../indexes/retired.ts';
import { assert } from '../invariant.ts';
import { ClaimHolder } from './claim-holder.ts';
import type { Found, ItemReader } from './item-reader.ts';
import { type Decision, ParallelCommit } from './parallel-commit.ts';
import { commitOf, type Plan, type PlannedPart, partsOf } from './plan.ts';
import type { Call, Router } from './router.ts';
import { PermissionDenied } from './shard-link.ts';

export type CommitResult = Committed | FailedCheck;

/** The plan had no effect, because something that it read has changed, or a condition failed. */
export interface FailedCheck {
  readonly status: 'conflict';
  /** Undefined if a range has changed, or the shard did not say. */
  readonly check?: Check | undefined;
  /** The current version of the checked key. Undefined if it is absent. */
  readonly version?: number | undefined;
}

/** What a transaction keeps between its attempts. */
export interface Contender {
  readonly claims: ClaimHolder;
  /** Whether the call's deadline also limits its wait in a queue, as that of a plain write does. */
  readonly keepsDeadline?: boolean;
  /** The values that it has read, which need no second read for their index entries. */
  readonly known?: (key: Key) => Found | undefined;
}

/**
 * The result of trying to remove an item that looked expired, or was a legacy intent. `'kept'`
 * means that it has not expired by the leader's clock. `'replaced'` means that another write came
 * first, so it is unknown whether the item had expired.
 */
export type Settlement = 'removed' | 'replaced' | 'kept';

const KEYS_HELD = 'other transactions held its keys';
const NOT_EXPIRED =
  "an expired key was not deleted, because it is in use or no other member confirms the leader's clock";

const UNKNOWN_CONFLICT: FailedCheck = { status: 'conflict' };

export class Committer {
  readonly protocol: ParallelCommit;
  readonly #router: Router;
  readonly #items: ItemReader;
  readonly #resolveLegacyIntent: (key: Key, call: Call) => Promise<void>;

  constructor(
    router: Router,
    items: ItemReader,
    resolveLegacyIntent: (key: Key, call: Call) => Promise<void>,
  ) {
    this.protocol = new ParallelCommit(router);
    this.#router = router;
    this.#items = items;
    this.#resolveLegacyIntent = resolveLegacyIntent;
  }

  partsOf(plan: Plan, config: Config = this.#router.config): PlannedPart[] {
    return partsOf(plan, config, this.#router.network.maxBytes - 2_048);
  }

  /**
   * @param contender given by a transaction, which releases its claims itself
   * @throws {KvError} `KV_UNCERTAIN`; after any other error, nothing was written
   */
  async commit(plan: Plan, given: Call, contender?: Contender): Promise<CommitResult> {
    const router = this.#router;
    let call = given;
    let claims = contender?.claims;
    let needsEntries = plan.backfill !== undefined;
    try {
      for (let round = 0; ; round += 1) {
        const { config } = router;
        // Ranges were read shard by shard, and cannot be validated under another layout.
        if (plan.spans?.length && plan.layoutEpoch !== config.layout.epoch) return UNKNOWN_CONFLICT;
        if (needsOwnCheck(config, plan.spans)) {
          if (plan.spans!.some((span) => isOfRetiredIndex(config, span))) return UNKNOWN_CONFLICT;
          // A commit with entries names the `indexEpoch`, and is refused under another.
          needsEntries = true;
        }
        needsEntries ||= writesIndexedValue(config, plan.writes);
        const extended = needsEntries
          ? await this.#extend(plan, config, call, contender)
          : undefined;
        if (extended === 'stale') continue;
        const full = extended?.plan ?? plan;
        const parts = this.partsOf(full, config);
        const claim = plan.bypassesClaims ? BYPASS_CLAIMS : (claims?.id ?? NO_CLAIM);
        let decision: Decision;
        if (parts.length === 1 && !plan.isRecorded) {
          const part = parts[0]!;
          const { batcher } = router.route(part.shard);
          const commit = commitOf(full, part, claim);
          const outcome = await batcher.submit(commit, call.deadlineMs, call.signal);
          assert(outcome.status !== 'prepared', 'a commit of one part is never only prepared');
          decision = { outcome, part };
        } else decision = await this.protocol.run(full, parts, claim, call);

        const { outcome } = decision;
        const { status } = outcome;
        if (status === 'committed') {
          if (call.bookmark) this.#advanceBookmark(call, parts);
          return outcome;
        }
        const check = status === 'conflict' ? decision.part.checks[outcome.position] : undefined;
        const addition = check && extended?.uniqueChecks.get(check);
        const isOwnConflict = check !== undefined && extended?.ownChecks.has(check) === true;
        if (status === 'invalid') throw new KvError('KV_INVALID_VALUE', outcome.reason);
        if (addition) await this.#rejectDuplicate(full, check, addition, call);
        else if (status === 'conflict' && !isOwnConflict) {
          return { status, version: outcome.version, check };
        } else if (status === 'stale')
          await router.reroute(decision.part.shard, config, round, call);
        else if (status === 'unsettled') await this.settleKey(outcome.key, call);
        else if (status === 'needs-entries') {
          needsEntries = true;
          await router.describe(decision.part.shard, 'none');
        } else if (plan.bypassesClaims || status === 'aborted') await router.backOff(round, call);
        else if (plan.avoidsQueues) return UNKNOWN_CONFLICT;
        else {
          claims ??= new ClaimHolder(router);
          const isHeld = claims.covers(parts);
          // A claim does not keep out an expiry, a legacy transaction, or a change of the configuration.
          if (isHeld && round > 1) await router.backOff(round, call);
          // Only a transaction's own timeout limits its wait in a queue.
          const isPatient = contender !== undefined && !contender.keepsDeadline;
          const waiting = isPatient ? { ...call, deadlineMs: Number.POSITIVE_INFINITY } : call;
          const { queuedMs } = claims;
          const hasChanged = (!isHeld || round > 1) && (await claims.acquire(full, parts, waiting));
          if (hasChanged && contender && !extended) return UNKNOWN_CONFLICT;
          const waitedMs = claims.queuedMs - queuedMs;
          if (isPatient) call = { ...call, deadlineMs: call.deadlineMs + waitedMs };
        }
        router.checkTime(call, plan.checks[0]?.type === 'overdue' ? NOT_EXPIRED : KEYS_HELD);
      }
    } catch (error) {
      if (!(error instanceof UnindexableError)) throw error;
      throw new KvError('KV_INVALID_VALUE', error.message, { cause: error });
    } finally {
      if (contender === undefined) claims?.release();
    }
  }

  /** Removes a legacy intent, or deletes a key whose TTL has passed. */
  async settle(key: Key, item: Item, call: Call): Promise<Settlement> {
    if (item.isLegacyIntent) {
      await this.#resolveLegacyIntent(key, call);
      return 'removed';
    }
    const plan: Plan = {
      checks: [{ key, type: 'overdue', version: item.version }],
      writes: [deletion(key)],
    };
    try {
      const { status, version } = await this.#tidy(plan, 'the expiry of a key', call);
      if (status === 'committed' || version === undefined) return 'removed';
      return version === item.version ? 'kept' : 'replaced';
    } catch (error) {
      if (error instanceof PermissionDenied) return this.#awaitExpiry(key, item, call);
      throw error;
    }
  }

  /**
   * Deletes a global entry whose record lacks it, as stored data may have one. It has
   * no effect unless the entry still names `record`, and that still has the state `item`.
   */
  async removeOrphan(entry: Key, record: Key, item: Item | undefined, call: Call): Promise<void> {
    const check: Check = {
      key: record,
      type: item ? 'version' : 'absent',
      version: item?.version ?? 0,
    };
    await this.#tidy(
      { checks: [check], writes: [unlink(entry, record)] },
      'a repair of an index',
      call,
    );
  }

  /** A client that may not delete the entries of an expired record waits for the shard's janitor. */
  async #awaitExpiry(key: Key, { version }: Item, call: Call): Promise<Settlement> {
    for (let round = 0; ; round += 1) {
      await this.#router.backOff(round, call);
      const { item, nowMs } = await this.#items.get(key, 'leader', {
        ...call,
        bookmark: undefined,
      });
      if (item?.version !== version) return item ? 'replaced' : 'removed';
      if (!isOverdue(item, nowMs)) return 'kept';
      this.#router.checkTime(call, 'an expired key was not deleted');
    }
  }

  async settleKey(key: Key, call: Call): Promise<void> {
    const { item } = await this.#items.get(key, 'leader', { ...call, bookmark: undefined });
    if (item && (item.isLegacyIntent || item.expiresAtMs !== 0)) await this.settle(key, item, call);
  }

  /** Commits a plan that removes an obstacle of `call`, which may hold claims itself. */
  async #tidy(plan: Plan, purpose: string, call: Call): Promise<CommitResult> {
    try {
      return await this.commit({ ...plan, bypassesClaims: true }, { ...call, bookmark: undefined });
    } catch (cause) {
      // The caller's own call has had no effect.
      if (!(cause instanceof KvError) || cause.code !== 'KV_UNCERTAIN') throw cause;
      call.signal?.throwIfAborted();
      const problem = `store '${this.#router.name}' did not confirm ${purpose} in time`;
      const message = `${problem}. The call had no effect; see stores.status()`;
      throw new KvError('KV_UNAVAILABLE', message, { cause });
    }
  }

  /**
   * Adds the entries of global indexes to the plan. If that fails on a duplicate or an unindexable
   * value, but the indexes have changed since `config`, it returns `'stale'` so that the caller
   * tries again.
   */
  async #extend(
    plan: Plan,
    config: Config,
    call: Call,
    contender: Contender | undefined,
  ): Promise<Extended | 'stale'> {
    const reading = { ...call, bookmark: undefined };
    // When an expired key is deleted, `withEntries` adds no check of the value that it reads, and
    // relies on the plan's `'overdue'` check. The read must therefore be linearizable, or the
    // entries of an older value could be removed.
    const level = plan.checks[0]?.type === 'overdue' ? 'linearizable' : 'leader';
    const read = async (key: Key) =>
      contender?.known?.(key) ?? this.#items.get(key, level, reading);
    try {
      return await withEntries(plan, config, read);
    } catch (error) {
      const isDuplicate = error instanceof KvError && error.code === 'KV_DUPLICATE';
      if (!isDuplicate && !(error instanceof UnindexableError)) throw error;
      // No shard has seen the plan, so none has checked the configuration.
      await orAborted(this.#router.describe(0), call.signal);
      if (this.#router.config.indexEpoch === config.indexEpoch) throw error;
      return 'stale';
    }
  }

  /**
   * Called when the check of a unique index entry has failed. It throws `KV_DUPLICATE` if another
   * live record really has that index key. In all other cases it returns, and the caller tries the
   * commit again.
   */
  async #rejectDuplicate(plan: Plan, check: Check, addition: Addition, given: Call): Promise<void> {
    const call = { ...given, bookmark: undefined };
    const { item: entry } = await this.#items.get(check.key, 'linearizable', call);
    // A duplicate is final, so each other explanation of the conflict is ruled out first.
    // The entry is free by now, or belongs to the record that is being written.
    if (entry === undefined || compareBytes(entry.value, check.holder!) === 0) return;
    const holder = recordOf({ item: entry });
    // This plan itself takes the entry away from its holder, as in a swap.
    if (addition.formerRecords?.includes(holder)) return;
    const { item, nowMs } = await this.#items.get(holder, 'linearizable', call);
    // The holder has expired, and deleting it has freed the entry.
    if (item && isOverdue(item, nowMs) && (await this.settle(holder, item, call)) !== 'kept')
      return;
    // The plan has read the holder in another state, so this is an ordinary conflict.
    const isOutdated = ({ key, type, version }: Check): boolean =>
      key === holder && (type === 'absent' || (type === 'version' && version !== item?.version));
    if (item && plan.checks.some(isOutdated)) return;
    // The entry is an orphan: its record does not have this index key.
    const held = storedEntriesOf([addition.entry.index], holder, item?.value);
    if (!item?.isLegacyIntent && !held.some(({ key }) => key === check.key)) {
      await this.removeOrphan(check.key, holder, item, call);
      return;
    }
    // Another process may have deleted an expired holder between the two reads.
    const { item: latest } = await this.#items.get(check.key, 'linearizable', call);
    if (latest?.version === entry.version) throw duplicate(addition, entry.value.slice());
  }

  #advanceBookmark({ bookmark }: Call, parts: readonly PlannedPart[]): void {
    const router = this.#router;
    for (const { shard } of parts)
      router.advance(bookmark!, shard, router.route(shard).batcher.progress);
  }
}
