/**
 * The owner's side of a shared limit: lends tokens of its buckets, and takes back what was not
 * spent.
 *
 * Invariants:
 * 1. What is lent was taken from the key's bucket first.
 * 2. A lease is given back once at most, by its holder, with what callers have given back to it.
 * 3. Nothing is lent before what a former owner, or an earlier life of this one, has lent must have
 *    run out.
 *
 * Pure: time comes with each call. Cost: O(1) a wish, and some bytes for each lease that lasts.
 */
import type { Decision, Limiter } from '../limiter.ts';
import type { LeaseRules } from './safety-rules.ts';
import type { Answer, Rest, Wish } from './messages.ts';

/** What the owner needs of its buckets. */
export type Buckets = Limiter & { penalize(key: string, cost: number): void };

export interface LenderOptions {
  readonly buckets: Buckets;
  readonly burst: number;
  /** Tokens that come back in a ms. */
  readonly refillPerMs: number;
  readonly leaseMs: number;
  readonly startsEmpty: boolean;
  /** Where the numbers of leases begin: drawn, so that no earlier life had the same. */
  readonly firstLease: number;
  readonly rules: LeaseRules;
}

interface Lent {
  readonly key: string;
  readonly holder: string;
  readonly tokens: number;
  readonly overAtMs: number;
}

/** Of what nobody waits for, one node gets a part only, since others may ask for it next. */
const SHARE = 4;
/** When two nodes do not agree on who owns a key, one of them will soon know better. */
const DISAGREEMENT_MS = 20;

export class Lender {
  readonly #options: LenderOptions;
  /** Since when epochs have been known here, oldest first. */
  readonly #epochs: { readonly epoch: number; readonly sinceMs: number }[] = [];
  /** Leases that may still come back, in the order in which they end. */
  readonly #lent = new Map<number, Lent>();
  #lastLease: number;

  constructor(options: LenderOptions) {
    this.#options = options;
    this.#lastLease = options.firstLease;
  }

  /** Tokens on lease, as far as is known here. */
  get lent(): number {
    let sum = 0;
    for (const { tokens } of this.#lent.values()) sum += tokens;
    return sum;
  }

  /** @param ownEpoch since when this node owns the key; undefined when it does not */
  answer(wish: Wish, holder: string, ownEpoch: number | undefined, nowMs: number): Answer {
    this.#forget(nowMs);
    const { rules, leaseMs, buckets } = this.#options;
    const { key, need, waiting, want } = wish;
    if (!rules.mayLend(wish.epoch, ownEpoch)) return closed(wish, DISAGREEMENT_MS);
    const opensAtMs = rules.opensAtMs(this.#since(ownEpoch ?? wish.epoch, nowMs), leaseMs);
    if (nowMs < opensAtMs) return closed(wish, Math.ceil(opensAtMs - nowMs));
    if (this.#options.startsEmpty) this.#holdDown(key, nowMs - opensAtMs);
    const { remaining } = buckets.peek(key);
    const ahead = Math.min(want, Math.floor(remaining / SHARE));
    const tokens = Math.max(need, Math.min(waiting, remaining), ahead);
    const decision = buckets.decide(key, tokens);
    // An empty lease is lent in any case: what callers give back later comes with its rest.
    if (!decision.allowed && tokens > 0) return answerTo(wish, 0, 0, decision);
    const lease = this.#lend(key, holder, tokens, nowMs);
    // Whether there is more, or everybody else in line has to be refused.
    return answerTo(wish, lease, tokens, buckets.peek(key));
  }

  takeBack({ key, lease, tokens }: Rest, holder: string, nowMs: number): void {
    this.#forget(nowMs);
    const lent = this.#lent.get(lease);
    const isKnown = lent?.key === key && lent.holder === holder;
    if (isKnown) this.#lent.delete(lease);
    const { buckets, rules } = this.#options;
    const change = rules.givenBack(tokens, isKnown);
    if (change < 0) buckets.penalize(key, -change);
    else buckets.refund(key, change);
  }

  #lend(key: string, holder: string, tokens: number, nowMs: number): number {
    this.#lastLease += 1;
    const overAtMs = nowMs + this.#options.leaseMs;
    this.#lent.set(this.#lastLease, { key, holder, tokens, overAtMs });
    return this.#lastLease;
  }

  /** What comes back later than that counts as spent: the bucket refills with time. */
  #forget(nowMs: number): void {
    const { buckets, rules } = this.#options;
    for (const [lease, { key, tokens, overAtMs }] of this.#lent) {
      if (overAtMs > nowMs) break;
      this.#lent.delete(lease);
      buckets.refund(key, rules.unheardRest(tokens));
    }
  }

  /**
   * Since when this node has known that it owns the keys of an epoch. Whoever owns a key since an
   * older epoch than that has owned it for longer.
   */
  #since(epoch: number, nowMs: number): number {
    const known = this.#epochs.find((each) => each.epoch >= epoch);
    if (known) return known.sinceMs;
    // Of those that no longer make a difference, the newest stands for all.
    const { leaseMs, burst, refillPerMs } = this.#options;
    const settledMs = nowMs - leaseMs - burst / refillPerMs;
    while (this.#epochs.length > 1 && this.#epochs[1]!.sinceMs < settledMs) this.#epochs.shift();
    this.#epochs.push({ epoch, sinceMs: nowMs });
    return nowMs;
  }

  /**
   * A bucket that nobody knows may hold no more than has come into it since it opened. What it
   * lacks is told in whole ms, rounded up; the ms more that is taken keeps it below for good.
   */
  #holdDown(key: string, openMs: number): void {
    const { buckets, burst, refillPerMs, rules } = this.#options;
    const lacksMs = (burst - rules.sureLevel(openMs * refillPerMs)) / refillPerMs;
    const knownMs = buckets.peek(key).resetAfterMs - 1;
    if (lacksMs <= 0 || knownMs >= lacksMs) return;
    buckets.penalize(key, Math.ceil((lacksMs + 1 - knownMs) * refillPerMs));
  }
}

function answerTo({ key, serial }: Wish, lease: number, tokens: number, left: Decision): Answer {
  const { remaining, resetAfterMs } = left;
  // Infinity is no number to send; only a broken peer wishes for more than there ever is.
  const retryAfterMs = Math.min(left.retryAfterMs, Number.MAX_SAFE_INTEGER);
  return { key, serial, lease, tokens, remaining, retryAfterMs, resetAfterMs, isOpen: true };
}

function closed({ key, serial }: Wish, retryAfterMs: number): Answer {
  const nothing = { lease: 0, tokens: 0, remaining: 0, resetAfterMs: retryAfterMs };
  return { key, serial, retryAfterMs, isOpen: false, ...nothing };
}
