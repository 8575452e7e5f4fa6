/**
 * Gives the transactions of old clients their turn beside current ones.
 *
 * The two protocols have separate queues. A current transaction that has lost claims its keys, and
 * then always commits before an old client has read them again. So the member that serves the old
 * client claims on its behalf:
 *
 * - After a conflict, the keys of the batch, until the client has written one of them.
 * - While the client holds the lock with which a starving transaction pauses all writers, every key.
 *   That is for transactions that lose on what they only read, which no member can see.
 *
 * Each claim ends after a fixed time, because the client may never return.
 */
import type { Timer } from '@ds/clock';
import { type CheckedWrite, KvError, type Version } from '@ds/kv';
import { RESERVED_PREFIX } from '@ds/kv/intents';
import { ClaimHolder } from '../coordinator/claim-holder.ts';
import { isReserved } from '../coordinator/committed-reader.ts';
import type { Committer } from '../coordinator/committer.ts';
import type { Plan } from '../coordinator/plan.ts';
import type { Router } from '../coordinator/router.ts';
import { dataKey, type Key, SPACE, spanOf } from '../format/keys.ts';
import { deletion, UNCHECKED } from '../format/operations.ts';
import { shardSpansOf } from '../format/placement.ts';
import { within } from '../waiting.ts';

interface Turn {
  readonly keys: readonly Key[];
  readonly claims: ClaimHolder;
  readonly ended: AbortController;
  expiry?: Timer;
}

const PRIORITY = `${SPACE.data}${RESERVED_PREFIX}priority`;
/** A blind write has a condition on it, and is not repeated after a conflict. */
const MARKER = `${SPACE.data}${RESERVED_PREFIX}on`;
/** For the client to read again and commit. It also waits this long for the claim, with its intents. */
const RETRY_MS = 250;
/** As long as the writers of 0.4.0 pause. */
const PRIORITY_MS = 2_000;

export class Turns {
  readonly #router: Router;
  readonly #committer: Committer;
  readonly #byKey = new Map<Key, Turn>();

  constructor(router: Router, committer: Committer) {
    this.#router = router;
    this.#committer = committer;
  }

  /** Settles as `writing` does, the write of an old client. */
  async after(writes: readonly CheckedWrite[], writing: Promise<Version>): Promise<Version> {
    const keys = writes.map(({ key }) => dataKey(key));
    try {
      const version = await writing;
      for (const key of keys) this.#end(this.#byKey.get(key));
      if (keys[0] === PRIORITY && writes[0]!.type === 'put') {
        await this.#claim([PRIORITY], this.#readingEverything(), PRIORITY_MS);
      }
      return version;
    } catch (error) {
      const isLost = error instanceof KvError && error.code === 'KV_CONFLICT' && keys[0] !== MARKER;
      const wanted = keys.filter((key) => !isReserved(key));
      if (isLost && wanted.length > 0 && !wanted.some((key) => this.#byKey.has(key))) {
        await this.#claim(wanted, updating(wanted), RETRY_MS);
      }
      throw error;
    }
  }

  close(): void {
    for (const turn of [...this.#byKey.values()]) this.#end(turn);
  }

  /** Never rejects: claims only schedule. */
  async #claim(keys: readonly Key[], plan: Plan, holdMs: number): Promise<void> {
    const router = this.#router;
    const turn: Turn = { keys, claims: new ClaimHolder(router), ended: new AbortController() };
    for (const key of keys) this.#byKey.set(key, turn);
    const call = router.begin(turn.ended.signal);
    const granted = turn.claims.acquire(plan, this.#committer.partsOf(plan), call).then(
      () => {
        if (turn.ended.signal.aborted) return;
        turn.expiry = router.clock.setTimer(holdMs, () => this.#end(turn));
      },
      () => this.#end(turn),
    );
    await within(router.clock, RETRY_MS, undefined, () => granted);
  }

  #end(turn: Turn | undefined): void {
    if (turn === undefined || turn.ended.signal.aborted) return;
    turn.ended.abort();
    turn.expiry?.cancel();
    turn.claims.release();
    for (const key of turn.keys) this.#byKey.delete(key);
  }

  #readingEverything(): Plan {
    const { layout } = this.#router.config;
    const spans = shardSpansOf(layout, spanOf(SPACE.data)).map((span) => ({
      ...span,
      count: UNCHECKED,
      sequence: 0,
    }));
    return { checks: [], writes: [], spans, layoutEpoch: layout.epoch };
  }
}

/** A plan that conflicts with every other use of `keys`. It is never committed. */
function updating(keys: readonly Key[]): Plan {
  return {
    checks: keys.map((key) => ({ key, type: 'exists', version: 0 })),
    writes: keys.map(deletion),
  };
}
