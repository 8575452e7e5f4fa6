/**
 * One member's counts and blocks of all shared rate limiters, and the calls that change them.
 *
 *     call: [limiter, operation, key, amount, mark?, group?]      limiter: the JSON of [name, policy]
 *
 * The policy has the limit of this call. All limits of a name count against the same usage.
 *
 * A `decide` marked `'reserve'` may yet be refunded, so the key starts no block until a `refund` of 0
 * marked `'release'`, with the `group` of that decision. A `penalize` marked `'follow'` tells a follower
 * of an allowed request.
 */
import { Cache } from '@ds/cache';
import type { Clock } from '@ds/clock';
import { argument, arrayOf, number, oneOf, text } from '@ds/internal';
import {
  applyCall,
  type Counts,
  NamedLimit,
  type Policy,
  parseLimiterId,
  type RemoteDecision,
} from '@ds/ratelimit/internal';
import type { LeaderCall, LimiterOperation } from './leader-call-grants.ts';

/** A key's usage, as `Counts.usageAt` gives it, or the time in ms for which the key is blocked. */
export type KeyCopy = readonly [limiter: string, key: string, state: readonly number[] | number];

const OPERATION = oneOf<LimiterOperation>('decide', 'peek', 'refund', 'penalize', 'block', 'reset');
const USAGE = arrayOf(number(0));
/** Idle names are dropped once there are this many, and then whenever their number has doubled. */
const FIRST_SWEEP_SIZE = 1_000;
/** Parsed ids hold no counts, and only save time. */
const MAX_PARSED_IDS = 1_000;
/** One key's copy must fit a message. Only penalties make a sliding log longer than this. */
const MAX_USAGE_LENGTH = 20_000;

interface ServedName {
  readonly limit: NamedLimit;
  /** The counts of each period, with the first limiter that has used them. */
  readonly periods: Map<Counts, string>;
  /** From then on no key has usage or a block, so dropping the name changes no decision. */
  idleAtMs: number;
}

export class LimiterTable {
  readonly #clock: Clock;
  readonly #names = new Map<string, ServedName>();
  #sweepSize = FIRST_SWEEP_SIZE;
  readonly #parsedIds = new Cache<string, { name: string; policy: Policy }>({
    maxEntries: MAX_PARSED_IDS,
  });

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * `applyCall` validates the amount.
   * @param onChange receives the call that makes the same change in another member's table
   */
  apply(call: LeaderCall, onChange?: (change: LeaderCall) => void): RemoteDecision | null {
    const [id, given, givenKey, amount, mark, group] = call;
    const operation = argument('the operation', given, OPERATION);
    const key = argument('the key of a limit', givenKey, text);
    const { served, counts, policy } = this.#find(id);

    if (operation === 'refund' && mark === 'release') {
      return applyCall(counts, policy, 'release', key, group as number);
    }
    const isMarked =
      (operation === 'decide' && mark === 'reserve') ||
      (operation === 'penalize' && mark === 'follow');
    const mayStartBlock = policy.blockMs !== undefined && counts.blockedMs(key) === 0;
    const decision = applyCall(counts, policy, isMarked ? mark : operation, key, amount as number);
    this.#keep(served, decision ?? counts.peek(key, 0, policy));

    if (decision === null) {
      onChange?.([id, operation, key, amount]);
    } else if (operation === 'decide' && decision.allowed) {
      // A follower counts what the leader has allowed, whatever its own count says.
      onChange?.([id, 'penalize', key, amount, 'follow']);
    } else if (mayStartBlock && counts.blockedMs(key) > 0) {
      onChange?.([id, 'block', key, policy.blockMs]);
    }
    return decision;
  }

  /** Each key is read when it is yielded, so calls may be applied in between. */
  *copies(): Generator<KeyCopy> {
    for (const { limit, periods } of this.#names.values()) {
      for (const [counts, id] of periods) {
        for (let slot = 1; slot <= counts.slots.last; slot += 1) {
          const key = counts.slots.keyAt(slot);
          const usage = key === undefined ? undefined : counts.usageAt(slot);
          if (usage !== undefined) yield [id, key!, shortened(usage)];
        }
      }

      // All periods of a name share its blocks.
      const [counts, id] = periods.entries().next().value!;
      for (const key of limit.blockedKeys()) {
        const blockedMs = counts.blockedMs(key);
        if (blockedMs > 0) yield [id, key, blockedMs];
      }
    }
  }

  /** Replaces what this table has of a key with a {@link KeyCopy}. */
  restore([id, givenKey, state]: LeaderCall): void {
    const key = argument('the key of a limit', givenKey, text);
    const { served, counts, policy } = this.#find(id);
    if (typeof state === 'number') applyCall(counts, policy, 'block', key, state);
    else counts.setUsage(key, argument('the usage', state, USAGE), policy);
    this.#keep(served, counts.peek(key, 0, policy));
  }

  #keep(served: ServedName, { resetAfterMs }: { readonly resetAfterMs: number }): void {
    served.idleAtMs = Math.max(served.idleAtMs, this.#clock.monotonic() + resetAfterMs);
  }

  #find(given: unknown): { served: ServedName; counts: Counts; policy: Policy } {
    const id = argument('the limiter', given, text);
    const { name, policy } = this.#parse(id);
    const served = this.#served(name);
    const counts = served.limit.countsOf(policy);
    served.periods.getOrInsert(counts, id);
    return { served, counts, policy };
  }

  #parse(id: string): { name: string; policy: Policy } {
    let parsed = this.#parsedIds.get(id);
    if (parsed === undefined) {
      parsed = parseLimiterId(id);
      this.#parsedIds.set(id, parsed);
    }
    return parsed;
  }

  #served(name: string): ServedName {
    let served = this.#names.get(name);
    if (served === undefined) {
      if (this.#names.size >= this.#sweepSize) this.#dropIdleNames();
      const limit = new NamedLimit(this.#clock);
      served = { limit, periods: new Map(), idleAtMs: Number.NEGATIVE_INFINITY };
      this.#names.set(name, served);
    }
    return served;
  }

  #dropIdleNames(): void {
    const nowMs = this.#clock.monotonic();
    for (const [name, { idleAtMs }] of this.#names) if (idleAtMs <= nowMs) this.#names.delete(name);
    this.#sweepSize = Math.max(FIRST_SWEEP_SIZE, 2 * this.#names.size);
  }
}

/** Merges neighbouring requests of a long sliding log into the latest, so that none expires early. */
function shortened(usage: readonly number[]): readonly number[] {
  if (usage.length <= MAX_USAGE_LENGTH) return usage;
  const step = 2 * Math.ceil(usage.length / MAX_USAGE_LENGTH);
  const merged: number[] = [];
  for (let at = 0; at < usage.length; at += 2) {
    const earlierCost = at % step === 0 ? 0 : merged.splice(-2)[1]!;
    merged.push(usage[at]!, earlierCost + usage[at + 1]!);
  }
  return merged;
}
