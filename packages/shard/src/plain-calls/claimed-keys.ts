/**
 * Keeps writes outside transactions from making one transaction fail again and again.
 *
 * A transaction that keeps losing conflicts puts a claim on the keys that it reads into the queue
 * of `@ds/txn`. A router reads that queue in the background while it writes. It holds a write back
 * until the claims that covered the write on arrival have ended. It does not wait for later claims,
 * so claims cannot starve a write either.
 *
 * Safety relies on none of this. Cost: two reads a second while writes continue, and ten once the
 * store is known to have transactions.
 */
import { deadline, sleep } from '@ds/clock';
import { byteString, eitherSignal } from '@ds/internal';
import { type CheckedWrite, KvError } from '@ds/kv';
import { type Claim, Claims, LockNames, RESERVED_PREFIX } from '@ds/kv/internal';
import { showKey, toBytes } from '../format/keys.ts';
import { localIndexKeys } from '../indexes/transaction-hooks.ts';
import type { Router } from '../routing/router.ts';
import type { IntentResolver } from './intent-resolver.ts';

const QUEUE = /* @__PURE__ */ toBytes('the key', `${RESERVED_PREFIX}queue`);
const POLL_INTERVAL_MS = { unknown: 500, transactional: 100, waiting: 20 };

export class ClaimedKeys {
  readonly #router: Router;
  readonly #intents: IntentResolver;
  /** The claims with a recent heartbeat, as last read. */
  #living: readonly Claim[] = [];
  /** By id of a claim: its beat, and when this router first saw that. */
  #heartbeats = new Map<string, { beat: number; sinceMs: number }>();
  /**
   * When the last read of the queue of claims ended. It starts as the time of the first write, so a
   * single write causes no read: one write cannot starve a transaction.
   */
  #polledMs: number | undefined;
  #isPolling = false;

  constructor(router: Router, intents: IntentResolver) {
    this.#router = router;
    this.#intents = intents;
  }

  /** Returns undefined if the writes need not wait. */
  turnOf(
    writes: readonly CheckedWrite[],
    signal: AbortSignal | undefined,
  ): Promise<void> | undefined {
    this.#poll(POLL_INTERVAL_MS[this.#router.hasTransactions ? 'transactional' : 'unknown']);
    return this.#living.length === 0 ? undefined : this.#wait(writes, signal);
  }

  async #wait(writes: readonly CheckedWrite[], signal: AbortSignal | undefined): Promise<void> {
    const { clock, options } = this.#router;
    const untilMs = clock.monotonic() + options.timeoutMs;
    const names = writes.flatMap((write) => this.#namesOf(write));
    const blocking = (): Claim[] => this.#living.filter((claim) => Claims.covers(claim, names));
    const ahead = new Set(blocking().map(({ id }) => id));
    while (blocking().some(({ id }) => ahead.has(id))) {
      if (clock.monotonic() >= untilMs) {
        const message = `a transaction claimed ${showKey(writes[0]!.key)} for ${options.timeoutMs} ms; the call had no effect; retry, or raise timeoutMs`;
        throw new KvError('KV_UNAVAILABLE', message);
      }
      this.#poll(POLL_INTERVAL_MS.waiting);
      await sleep(clock, POLL_INTERVAL_MS.waiting / 2, eitherSignal(signal, this.#router.signal));
    }
  }

  #namesOf(write: CheckedWrite): string[] {
    if (write.type === 'check') return [];
    const key = byteString(write.key);
    if (write.type === 'delete') return [key, LockNames.ofDelete(key)];
    const entries = localIndexKeys(this.#router, write.key, write.value);
    return [key, ...entries.map((entry) => LockNames.ofEntry(key, entry))];
  }

  #poll(intervalMs: number): void {
    const { clock, signal } = this.#router;
    const nowMs = clock.monotonic();
    this.#polledMs ??= nowMs;
    if (this.#isPolling || nowMs < this.#polledMs + intervalMs) return;
    this.#isPolling = true;
    void this.#read(signal).then((claims) => {
      this.#isPolling = false;
      this.#polledMs = clock.monotonic();
      this.#living = this.living(claims, this.#polledMs);
      if (claims.length > 0) this.#router.hasTransactions = true;
    });
  }

  /** A write must not depend on the queue's shard. Without the queue, it competes. */
  async #read(signal: AbortSignal): Promise<Claim[]> {
    using limit = deadline(this.#router.clock, this.#intents.recoveryMs, signal);
    const entry = await this.#intents.get(QUEUE, limit.signal).catch(() => undefined);
    return (entry && Claims.decode(entry.value)) ?? [];
  }

  living(claims: readonly Claim[], nowMs: number): Claim[] {
    const known = this.#heartbeats;
    this.#heartbeats = new Map();
    return claims.filter(({ id, beat }) => {
      const last = known.get(id);
      const heartbeat = last?.beat === beat ? last : { beat, sinceMs: nowMs };
      this.#heartbeats.set(id, heartbeat);
      return nowMs - heartbeat.sinceMs < this.#intents.recoveryMs;
    });
  }
}
