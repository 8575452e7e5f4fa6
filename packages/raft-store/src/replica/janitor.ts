/**
 * The background work of a shard's leader. Each task is idempotent, so after a failure or a change
 * of the leader it simply runs again.
 *
 * - Recovers the transactions that have been prepared for too long.
 * - Aborts the barriers of a backup whose lease has expired.
 * - Deletes the keys whose TTL has passed (expirer.ts).
 * - Trims the change log to its retention, and deletes the entries that a forced promotion has abandoned.
 * - Deletes the outcomes that dead coordinators have left.
 */

import { byteString } from '@ds/internal';
import { leaseOf } from '../coordinator/barriers.ts';
import type { Committer } from '../coordinator/committer.ts';
import type { Router } from '../coordinator/router.ts';
import { decode } from '../format/codec.ts';
import { readChange } from '../format/items.ts';
import { bytesOf, type Key, SPACE } from '../format/keys.ts';
import type { Transaction } from '../format/operations.ts';
import { ABORTED } from '../format/outcomes.ts';
import { isInLayout } from '../format/placement.ts';
import { partRecords } from './commit-protocol.ts';
import { Expirer } from './expirer.ts';
import type { ShardServer } from './server.ts';
import { changeKey } from './shard-state.ts';

/** How long `resolveTransaction` can tell the outcome. */
export const OUTCOME_RETENTION_MS: number = 7 * 86_400_000;
const OUTCOME_INTERVAL_MS = 3_600_000;
/**
 * How long a transaction may stay prepared before the janitor assumes that its coordinator has
 * died. A live one resolves it within a round trip. Each part adds `RECOVERY_MS_PER_PART`.
 */
const RECOVERY_MS = 1_500;
const RECOVERY_MS_PER_PART = 100;
/** A replica applies a step of trimming in one turn of the event loop. */
const TRIM_CHANGES = 1_000;
/** Earlier replicas ignore the upper bound of a trim. */
const BOUNDED_TRIM_RELEASE = 7;

type Task = 'expire' | 'trim' | 'abandoned' | 'outcomes';

export class Janitor {
  readonly #server: ShardServer;
  readonly #router: Router;
  readonly #committer: Committer;
  readonly #onFailure: (error: unknown) => void;
  /** The tasks in progress, and the ids of the transactions that are being recovered. */
  readonly #running = new Set<string>();
  /** By the key of a prepared part: when this replica first saw it. */
  #seenMs = new Map<Key, number>();
  #outcomesDueMs: number;
  readonly #expirer: Expirer;
  /** The end of the change log when its oldest entry was found to be dated in the future. */
  #misdated: { readonly logEnd: number; readonly seenMs: number } | undefined;
  /** Where abandoned entries of the change log may begin; undefined once there are none. */
  #abandonedFrom: Key | undefined = SPACE.change;

  constructor(
    server: ShardServer,
    router: Router,
    committer: Committer,
    onFailure: (error: unknown) => void,
  ) {
    this.#server = server;
    this.#router = router;
    this.#committer = committer;
    this.#onFailure = onFailure;
    this.#expirer = new Expirer(server, router, committer);
    this.#outcomesDueMs = router.clock.monotonic() + OUTCOME_INTERVAL_MS / 60;
  }

  tick(): void {
    const { machine, isLeader } = this.#server;
    const { state } = machine;
    const nowMs = this.#router.clock.monotonic();
    if (!isLeader || state.config === undefined || !machine.isSettled) return;
    this.#recoverOverdue(nowMs);
    if (this.#expirer.isDue()) this.#start('expire', () => this.#expirer.run());
    if (this.#trimBeforeMs() !== undefined) this.#start('trim', () => this.#trim());
    else this.#trimMisdated(nowMs);
    this.#trimAbandoned();
    if (nowMs < this.#outcomesDueMs) return;
    this.#outcomesDueMs = nowMs + OUTCOME_INTERVAL_MS;
    this.#start('outcomes', () => this.#forgetOldOutcomes());
  }

  #start(name: Task | Transaction['id'], task: () => Promise<unknown>): void {
    if (this.#running.has(name)) return;
    this.#running.add(name);
    void task()
      .catch(this.#onFailure)
      .finally(() => this.#running.delete(name));
  }

  #recoverOverdue(nowMs: number): void {
    const { prepared } = this.#server.machine.state.locks;
    if (prepared.size + this.#seenMs.size === 0) return;
    const seenMs = new Map<Key, number>();
    /** By the holder of a lease: when its latest barrier was first seen. */
    const renewedMs = new Map<string, number>();
    for (const { key, transaction } of prepared.values()) {
      const sinceMs = this.#seenMs.get(key) ?? nowMs;
      seenMs.set(key, sinceMs);
      const holder = leaseOf(transaction.id)?.holder;
      if (holder) renewedMs.set(holder, Math.max(sinceMs, renewedMs.get(holder) ?? sinceMs));
    }
    this.#seenMs = seenMs;
    for (const { key, transaction } of prepared.values()) {
      const lease = leaseOf(transaction.id);
      if (lease === undefined) this.#recoverIfOverdue(transaction, nowMs - seenMs.get(key)!);
      else if (nowMs - renewedMs.get(lease.holder)! >= lease.termMs) this.#abort(transaction);
    }
  }

  #recoverIfOverdue(transaction: Transaction, ageMs: number): void {
    if (ageMs < RECOVERY_MS + RECOVERY_MS_PER_PART * transaction.participants.length) return;
    if (this.#namesRemovedShard(transaction)) {
      this.#abort(transaction);
      return;
    }
    this.#start(transaction.id, () =>
      this.#committer.protocol.recover(transaction, this.#router.begin()),
    );
  }

  /**
   * A removed shard answers no inquiry, but such a transaction cannot have committed. The
   * configuration does not change while a part is prepared, so this part was prepared after the
   * other shard had left the layout. By then that shard had resolved all its parts, which needs
   * this one for a commit, and it has accepted none since. A shard that is being added may also look
   * removed, but it accepts no part until this shard has the new layout, which this part prevents.
   */
  #namesRemovedShard({ participants }: Transaction): boolean {
    const config = this.#server.machine.state.config!;
    return participants.some(
      (shard) => !isInLayout(config, shard) && this.#router.isRemoved(shard),
    );
  }

  /** For a part that can never commit, such as a barrier, and so needs no inquiry. */
  #abort({ id, part }: Transaction): void {
    const { batcher } = this.#router.route(this.#server.machine.state.shard);
    const { deadlineMs } = this.#router.begin();
    this.#start(id, () =>
      batcher.submit({ type: 'resolve', id, part, resolution: ABORTED }, deadlineMs),
    );
  }

  /**
   * The time before which entries of the change log can be deleted, or undefined if none is due. It
   * waits until the oldest entry is a little overdue, so that one step deletes many.
   */
  #trimBeforeMs(): number | undefined {
    const { state, reader, isApplying } = this.#server.machine;
    const { logStart, logEnd } = state.counters;
    const { isMoving, feed } = state.config!;
    if (logStart === logEnd || isMoving || isApplying) return undefined;
    if (feed === undefined) return Number.MAX_SAFE_INTEGER;
    const beforeMs = Math.floor(this.#server.confirmedMs() - feed.retentionMs);
    const oldest = reader.get(changeKey(logStart));
    const slackMs = Math.min(5_000, feed.retentionMs / 10);
    return oldest && decode(readChange, oldest).timeMs < beforeMs - slackMs ? beforeMs : undefined;
  }

  async #trim(): Promise<void> {
    const { shard, config } = this.#server.machine.state;
    const router = this.#router;
    const beforeMs = this.#trimBeforeMs()!;
    const step = {
      type: 'sweep',
      task: 'trim',
      epoch: config!.epoch,
      lower: '',
      upper: '',
    } as const;
    while (this.#server.isLeader) {
      const argument = Math.min(beforeMs, this.#endOfTrimStepMs());
      const { batcher } = router.route(shard);
      const outcome = await batcher.submit({ ...step, argument }, router.begin().deadlineMs);
      if (outcome.status !== 'swept' || outcome.count === 0) return;
    }
  }

  /**
   * The log is trimmed from its start, so one entry from a clock that was ahead would keep all later
   * ones until its date. The monotonic clock then tells their age: whatever was in the log one
   * retention period ago is old enough.
   */
  #trimMisdated(nowMs: number): void {
    const { state, reader, isApplying } = this.#server.machine;
    const { logStart, logEnd } = state.counters;
    const { isMoving, feed, epoch, release = 0 } = state.config!;
    if (this.#misdated && this.#misdated.logEnd <= logStart) this.#misdated = undefined;
    if (logStart === logEnd || isMoving || isApplying) return;
    if (feed === undefined || release < BOUNDED_TRIM_RELEASE) return;
    if (this.#misdated === undefined) {
      const oldest = reader.get(changeKey(logStart));
      const isAhead = oldest && decode(readChange, oldest).timeMs > this.#router.clock.now();
      if (isAhead) this.#misdated = { logEnd, seenMs: nowMs };
      return;
    }
    if (nowMs - this.#misdated.seenMs < feed.retentionMs) return;
    const upper = byteString(changeKey(Math.min(this.#misdated.logEnd, logStart + TRIM_CHANGES)));
    const step = { type: 'sweep', task: 'trim', epoch, lower: '', upper } as const;
    const { batcher } = this.#router.route(state.shard);
    const { deadlineMs } = this.#router.begin();
    this.#start('trim', () =>
      batcher.submit({ ...step, argument: Number.MAX_SAFE_INTEGER }, deadlineMs),
    );
  }

  /** A forced promotion reopens the replica, so no entries are abandoned after a search has found none. */
  #trimAbandoned(): void {
    const { state, reader, isApplying } = this.#server.machine;
    const { isMoving, epoch } = state.config!;
    if (this.#abandonedFrom === undefined || isMoving || isApplying) return;
    const lt = changeKey(state.counters.logStart);
    const [first] = reader.range({ gte: bytesOf(this.#abandonedFrom), lt, limit: 1 });
    const lower = (this.#abandonedFrom = first && byteString(first.key));
    if (lower === undefined) return;

    const step = { type: 'sweep', task: 'trim', epoch, lower, upper: '', argument: 0 } as const;
    const { batcher } = this.#router.route(state.shard);
    this.#start('abandoned', () => batcher.submit(step, this.#router.begin().deadlineMs));
  }

  /**
   * A time before which about `TRIM_CHANGES` entries were logged. A step names only a time, and the
   * replicas' own limit of 4,000 entries must be the same in all releases.
   */
  #endOfTrimStepMs(): number {
    const { state, reader } = this.#server.machine;
    const timeAt = (offset: number): number => {
      const stored = reader.isRestoring ? undefined : reader.get(changeKey(offset));
      return stored ? decode(readChange, stored).timeMs : Number.POSITIVE_INFINITY;
    };
    const { logStart } = state.counters;
    // The step includes the first entry, even if a clock has been set back since it was logged.
    return Math.max(timeAt(logStart), timeAt(logStart + TRIM_CHANGES - 1)) + 1;
  }

  /**
   * Deletes the records of old transactions. For a committed one, it first resolves every part,
   * because recovery needs this record for as long as another part is still prepared.
   */
  async #forgetOldOutcomes(): Promise<void> {
    const { state, reader } = this.#server.machine;
    const router = this.#router;
    const beforeMs = this.#server.confirmedMs() - OUTCOME_RETENTION_MS;
    const old = [];
    for (const [part, { state: resolution, participants, timeMs }] of partRecords(reader)) {
      // A prepared part still awaits its outcome, and `resolveTransaction` may still ask for a
      // recent one.
      if (resolution.status === 'prepared' || timeMs >= beforeMs) continue;
      if (old.push({ ...part, resolution, participants }) === 10_000) break;
    }
    for (const { id, part, resolution, participants } of old) {
      const { deadlineMs } = router.begin();
      const resolve = (shard: number, other: number) =>
        router
          .route(shard)
          .batcher.submit({ type: 'resolve', id, part: other, resolution }, deadlineMs);
      if (resolution.status === 'committed') await Promise.all(participants.map(resolve));
      router.route(state.shard).batcher.defer({ type: 'forget', id, part });
    }
  }
}
