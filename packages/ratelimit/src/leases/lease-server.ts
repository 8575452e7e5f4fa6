/**
 * The owner's side of a distributed limit. Leases tokens from its buckets, and takes back the
 * unspent ones.
 *
 * Invariants:
 * 1. Leased tokens are first removed from the key's bucket.
 * 2. A lease is returned at most once, by its holder, including any refunds added to it.
 * 3. No lease is granted until those of a previous owner or incarnation must have expired.
 *
 * Pure: each call passes the time. Cost: O(1) per request, and a small record per outstanding
 * lease.
 */
import type { Decision, Limiter } from '../limiter.ts';
import type { LeaseRequest, LeaseResponse, LeaseReturn } from './messages.ts';
import type { LeaseRules } from './safety-rules.ts';

/** The operations that the owner needs on its token buckets. */
export type Buckets = Limiter & { penalize(key: string, cost: number): void };

export interface LeaseServerOptions {
  readonly buckets: Buckets;
  readonly burst: number;
  /** Refill rate in tokens per ms. */
  readonly refillPerMs: number;
  readonly leaseMs: number;
  readonly startsEmpty: boolean;
  /** First lease id. Random, so that incarnations do not share ids. */
  readonly firstLease: number;
  readonly rules: LeaseRules;
}

interface Lent {
  readonly key: string;
  readonly holder: string;
  readonly tokens: number;
  readonly overAtMs: number;
}

/**
 * A prefetch gets at most 1/SHARE of the remaining tokens, since other nodes may need them next.
 */
const SHARE = 4;
/** Retry delay when two nodes disagree about a key's owner. Their views converge soon. */
const DISAGREEMENT_MS = 20;

export class LeaseServer {
  readonly #options: LeaseServerOptions;
  /** When this node first saw each epoch, oldest first. */
  readonly #epochs: { readonly epoch: number; readonly sinceMs: number }[] = [];
  /** Outstanding leases, in order of expiry. */
  readonly #lent = new Map<number, Lent>();
  #lastLease: number;

  constructor(options: LeaseServerOptions) {
    this.#options = options;
    this.#lastLease = options.firstLease;
  }

  /** Tokens in outstanding leases. */
  get lent(): number {
    let sum = 0;
    for (const { tokens } of this.#lent.values()) sum += tokens;
    return sum;
  }

  /** @param ownEpoch the epoch in which this node became the owner, or undefined if it is not */
  answer(
    wish: LeaseRequest,
    holder: string,
    ownEpoch: number | undefined,
    nowMs: number,
  ): LeaseResponse {
    this.#forget(nowMs);
    const { rules, leaseMs, buckets } = this.#options;
    const { key, need, waiting, want } = wish;
    if (!rules.mayLend(wish.epoch, ownEpoch)) return closed(wish, DISAGREEMENT_MS);
    const opensAtMs = rules.opensAtMs(this.#since(ownEpoch ?? wish.epoch, nowMs), leaseMs);
    if (nowMs < opensAtMs) return closed(wish, Math.ceil(opensAtMs - nowMs));
    if (this.#options.startsEmpty) this.#capLevel(key, nowMs - opensAtMs);
    const { remaining } = buckets.peek(key);
    const ahead = Math.min(want, Math.floor(remaining / SHARE));
    const tokens = Math.max(need, Math.min(waiting, remaining), ahead);
    const decision = buckets.decide(key, tokens);
    // A request for 0 tokens always gets a lease, which carries later refunds back to the owner.
    if (!decision.allowed && tokens > 0) return answerTo(wish, 0, 0, decision);
    const lease = this.#lend(key, holder, tokens, nowMs);
    // Report the remaining level, so that the client can deny its other queued calls locally.
    return answerTo(wish, lease, tokens, buckets.peek(key));
  }

  takeBack({ key, lease, tokens }: LeaseReturn, holder: string, nowMs: number): void {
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

  /** Drops expired leases. Their tokens count as spent, and the bucket refills over time. */
  #forget(nowMs: number): void {
    const { buckets, rules } = this.#options;
    for (const [lease, { key, tokens, overAtMs }] of this.#lent) {
      if (overAtMs > nowMs) break;
      this.#lent.delete(lease);
      buckets.refund(key, rules.unheardRest(tokens));
    }
  }

  /**
   * When this node first knew that it owns the keys of `epoch`. Ownership from an older epoch is at
   * least as old, so a newer epoch's time is a safe substitute.
   */
  #since(epoch: number, nowMs: number): number {
    const known = this.#epochs.find((each) => each.epoch >= epoch);
    if (known) return known.sinceMs;
    // Epochs old enough to affect no decision are merged into the newest of them.
    const { leaseMs, burst, refillPerMs } = this.#options;
    const settledMs = nowMs - leaseMs - burst / refillPerMs;
    while (this.#epochs.length > 1 && this.#epochs[1]!.sinceMs < settledMs) this.#epochs.shift();
    this.#epochs.push({ epoch, sinceMs: nowMs });
    return nowMs;
  }

  /**
   * For `newOwner: 'empty'`: caps a bucket at the tokens refilled since this owner became active.
   * `resetAfterMs` is rounded up to whole ms, so one extra ms of tokens is removed to stay below
   * the cap.
   */
  #capLevel(key: string, openMs: number): void {
    const { buckets, burst, refillPerMs, rules } = this.#options;
    const lacksMs = (burst - rules.sureLevel(openMs * refillPerMs)) / refillPerMs;
    const knownMs = buckets.peek(key).resetAfterMs - 1;
    if (lacksMs <= 0 || knownMs >= lacksMs) return;
    buckets.penalize(key, Math.ceil((lacksMs + 1 - knownMs) * refillPerMs));
  }
}

function answerTo(
  { key, serial }: LeaseRequest,
  lease: number,
  tokens: number,
  left: Decision,
): LeaseResponse {
  const { remaining, resetAfterMs } = left;
  // `Infinity` cannot be encoded. It occurs only if a faulty peer requests more than the capacity.
  const retryAfterMs = Math.min(left.retryAfterMs, Number.MAX_SAFE_INTEGER);
  return { key, serial, lease, tokens, remaining, retryAfterMs, resetAfterMs, isOpen: true };
}

function closed({ key, serial }: LeaseRequest, retryAfterMs: number): LeaseResponse {
  const nothing = { lease: 0, tokens: 0, remaining: 0, resetAfterMs: retryAfterMs };
  return { key, serial, retryAfterMs, isOpen: false, ...nothing };
}
