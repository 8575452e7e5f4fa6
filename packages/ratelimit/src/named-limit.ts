/**
 * The state of one name, in a process that keeps it for others: the primary of `node:cluster`, the
 * leader of `@ds/cluster`, or the owner of a distributed limit's keys.
 *
 * Usage belongs to a period, an algorithm and a key, and a block to the key alone. Neither depends on
 * the limit, so callers with different limits share them.
 */
import type { Clock } from '@ds/clock';
import { argument, positive } from '@ds/internal';
import { Blocklist } from './blocklist.ts';
import { Counts } from './counts.ts';
import type { Update } from './fallback.ts';
import { MAX_KEYS, type Policy, type Rate, readPolicy } from './policy.ts';
import { checkKeyAndCost } from './rate-limiter.ts';
import type { RemoteDecision } from './remote-limiter.ts';

/** @private */
export type Operation = 'decide' | 'peek' | 'reserve' | 'release' | Update['operation'];

/** Dropping a period would reset its counts, so a further one is an error instead. */
const MAX_PERIODS = 1_000;

/**
 * Describes a limiter to the process that keeps its counts: the JSON of `[name, options]`.
 * @private
 */
export function limiterId(name: string, policy: Policy, rate: Rate = policy): string {
  const { algorithm, blockMs } = policy;
  const maxKeys = policy.maxKeys === MAX_KEYS ? undefined : policy.maxKeys;
  const windowMs = policy.window / policy.ticksPerMs;
  const hasBurst = policy.givenBurst !== undefined || rate.burst !== rate.limit;
  const burst = hasBurst ? rate.burst : undefined;
  const options = { limit: rate.limit, windowMs, algorithm, burst, maxKeys, blockMs };
  return JSON.stringify([name, options]);
}

/**
 * Validates the result of {@link limiterId}.
 * @private
 */
export function parseLimiterId(id: string): { name: string; policy: Policy } {
  const [name, options] = JSON.parse(id);
  return { name, policy: readPolicy(options) };
}

/** @private */
export class NamedLimit {
  readonly #clock: Clock;
  readonly #byPeriod = new Map<string, Counts>();
  #blocks: Blocklist | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @throws {RangeError} if the name has too many periods */
  countsOf(policy: Policy): Counts {
    const period = `${policy.algorithm} ${policy.window / policy.ticksPerMs}`;
    let counts = this.#byPeriod.get(period);
    if (counts !== undefined) return counts;

    if (this.#byPeriod.size === MAX_PERIODS) {
      throw new RangeError(
        `the limiters of one name have more than ${MAX_PERIODS} periods: vary the limit instead`,
      );
    }
    this.#blocks ??= new Blocklist(policy.maxKeys);
    counts = new Counts(policy, this.#clock, this.#blocks);
    this.#byPeriod.set(period, counts);
    return counts;
  }

  /** The keys that are blocked, and some whose block has ended. Blocks may change meanwhile. */
  *blockedKeys(): Generator<string> {
    for (let slot = 1; slot <= (this.#blocks?.slots.last ?? 0); slot += 1) {
      const key = this.#blocks!.slots.keyAt(slot);
      if (key !== undefined) yield key;
    }
  }
}

/**
 * Validates and carries out the call of another process. Only a decision has a result.
 * @param amount a cost, the duration of a block, or the group to release
 * @private
 */
export function applyCall(
  counts: Counts,
  policy: Policy,
  operation: Operation | 'follow',
  key: string,
  amount: number,
  rate: Rate = policy,
): RemoteDecision | null {
  checkKeyAndCost(key, operation === 'block' || operation === 'release' ? 0 : amount);
  switch (operation) {
    case 'refund':
    case 'penalize':
    case 'follow':
      counts[operation](key, amount, rate);
      return null;
    case 'block':
      counts.block(key, argument('block: durationMs', amount, positive));
      return null;
    case 'release':
      counts.release(key, amount);
      return null;
    case 'reset':
      counts.reset(key);
      return null;
  }

  const { allowed, remaining, retryAfterMs, resetAfterMs } =
    operation === 'peek'
      ? counts.peek(key, amount, rate)
      : counts.decide(key, amount, rate, policy.blockMs);
  return {
    allowed,
    remaining,
    retryAfterMs,
    resetAfterMs,
    nextQuotaMs: allowed
      ? Math.min(resetAfterMs, counts.peek(key, remaining + 1, rate).retryAfterMs)
      : 0,
    group: allowed && operation === 'reserve' ? counts.reserve(key) : 0,
    blockedMs: allowed ? 0 : counts.blockedMs(key),
  };
}
