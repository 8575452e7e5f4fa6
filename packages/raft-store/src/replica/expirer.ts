/**
 * Deletes the expired keys of a shard, on its leader, in the order of their expiry times.
 *
 * A deletion is an ordinary commit that checks the key's version and time, so it also removes the
 * key's index entries, and appears in the change feed. Many keys share one commit.
 *
 * It must not fall behind the writers, which may send any number of keys in each round trip. So a
 * step deletes twice as many keys as have received a TTL during the step before it.
 *
 * It neither waits for a claim (claims.ts) nor overtakes one. If it overtook claims, a transaction
 * that has claimed a range would conflict with every expiry in that range. Claimed keys are left
 * for a later pass, and readers do not see them meanwhile, because reads check the expiry time.
 */
import { sleep } from '@ds/clock';
import { byteString } from '@ds/internal';
import type { Committer } from '../coordinator/committer.ts';
import type { Call, Router } from '../coordinator/router.ts';
import { bytesOf, type Key, NUMBER_BYTES, numberAt, SPACE, spanOf } from '../format/keys.ts';
import { type Check, deletion } from '../format/operations.ts';
import { serves } from '../format/placement.ts';
import type { ShardServer } from './server.ts';
import { expiryKey } from './shard-state.ts';

/** A replica applies a step in one turn of the event loop. */
const MIN_KEYS_PER_STEP = 500;
const MAX_KEYS_PER_STEP = 32_000;
const KEYS_PER_COMMIT = 500;
/** A commit that is refused is split into this many, until the keys in the way are alone. */
const SPLITS = 8;
/**
 * The delay before another pass over keys that could not be deleted, because they were claimed,
 * were moving to another shard, or had not expired by the time of the commit.
 */
const RETRY_MS = 1_000;
const NEVER = Number.MAX_SAFE_INTEGER;
const EXPIRY_END = bytesOf(spanOf(SPACE.expiry).upper);

export class Expirer {
  readonly #server: ShardServer;
  readonly #router: Router;
  readonly #committer: Committer;
  /** The earliest expiry time among the keys that a pass has left, and when to try them again. */
  #retry: { readonly fromMs: number; readonly dueMs: number } | undefined;

  constructor(server: ShardServer, router: Router, committer: Committer) {
    this.#server = server;
    this.#router = router;
    this.#committer = committer;
  }

  isDue(): boolean {
    const { state } = this.#server.machine;
    const { clock } = this.#router;
    if (this.#retry && this.#retry.dueMs <= clock.monotonic()) {
      state.nextExpiryMs = Math.min(state.nextExpiryMs, this.#retry.fromMs);
      this.#retry = undefined;
    }
    return state.counters.mayExpire && state.nextExpiryMs <= this.#server.confirmedMs();
  }

  /**
   * Runs one pass. It starts reading the expiry index at `nextExpiryMs`, not at its beginning, so
   * that the engine need not skip the tombstones that earlier passes have left.
   */
  async run(): Promise<void> {
    const { machine } = this.#server;
    const { state } = machine;
    let from: Key | undefined = byteString(expiryKey(state.nextExpiryMs));
    // Every write with a TTL lowers `nextExpiryMs` again, including writes during this pass. But
    // a batch that is still being written has done so already, and the pass cannot see its keys.
    if (!machine.isApplying) state.nextExpiryMs = NEVER;
    try {
      for (let limit = MIN_KEYS_PER_STEP; from !== undefined && this.#server.isLeader;) {
        if (!machine.isSettled) return;
        const { due, next } = this.#findDue(from, limit);
        const { ttlWrites } = state;
        if (!(await this.#deleteAll(due))) this.#retryFrom(numberAt(from, 1));
        from = next;
        if (due.length < limit) return;
        const wanted = 2 * (state.ttlWrites - ttlWrites);
        limit = Math.min(MAX_KEYS_PER_STEP, Math.max(MIN_KEYS_PER_STEP, wanted));
      }
    } finally {
      const leftMs = from === undefined ? NEVER : numberAt(from, 1);
      state.nextExpiryMs = Math.min(state.nextExpiryMs, leftMs);
    }
  }

  /** Up to `limit` expired keys, and the entry of the expiry index that follows them. */
  #findDue(from: Key, limit: number): { due: Key[]; next: Key | undefined } {
    const nowMs = this.#server.confirmedMs();
    const due: Key[] = [];
    for (const entry of this.#server.machine.reader.range({ gte: bytesOf(from), lt: EXPIRY_END })) {
      const key = byteString(entry.key);
      if (numberAt(key, 1) > nowMs || due.length === limit) return { due, next: key };
      due.push(key.slice(1 + NUMBER_BYTES));
    }
    return { due, next: undefined };
  }

  /** Resolves with whether none of the keys is left. */
  async #deleteAll(keys: readonly Key[]): Promise<boolean> {
    const { state, reader, isApplying } = this.#server.machine;
    const checks: Check[] = [];
    for (const key of keys) {
      const item = serves(state.config!, state.shard, key) && state.item(reader, key);
      if (!item) continue;
      checks.push({ key, type: 'overdue', version: item.version });
      // The engine lacks the changes of a batch that is still being written.
      if (!isApplying) state.expiring.remember(key, item);
    }
    // A pass over keys that are all moving away must yield to the event loop too.
    if (checks.length === 0 && keys.length > 0) await sleep(this.#router.clock, 0);
    try {
      const isDone = await this.#deleteInPieces(checks, KEYS_PER_COMMIT, this.#router.begin());
      return isDone && checks.length === keys.length;
    } finally {
      state.expiring.clear();
    }
  }

  async #deleteInPieces(checks: readonly Check[], size: number, call: Call): Promise<boolean> {
    const deletions: Promise<boolean>[] = [];
    for (let first = 0; first < checks.length; first += size) {
      deletions.push(this.#delete(checks.slice(first, first + size), call));
    }
    return (await Promise.all(deletions)).every(Boolean);
  }

  async #delete(checks: readonly Check[], call: Call): Promise<boolean> {
    const writes = checks.map(({ key }) => deletion(key));
    const result = await this.#committer.commit({ checks, writes, avoidsQueues: true }, call);
    if (result.status === 'committed') return true;
    if (checks.length > 1)
      return this.#deleteInPieces(checks, Math.ceil(checks.length / SPLITS), call);
    // A key that was rewritten has a new place in the expiry index, or none.
    return result.check !== undefined && result.version !== result.check.version;
  }

  #retryFrom(fromMs: number): void {
    const { dueMs = this.#router.clock.monotonic() + RETRY_MS } = this.#retry ?? {};
    this.#retry = { fromMs: Math.min(fromMs, this.#retry?.fromMs ?? NEVER), dueMs };
  }
}
