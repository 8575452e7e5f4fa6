/**
 * The owner's side of a distributed limit. Leases tokens from its buckets, and takes back the
 * unspent ones.
 *
 * Invariants:
 * 1. Leased tokens are first removed from the key's bucket.
 * 2. A lease is returned at most once, by its holder, including any refunds added to it.
 * 3. No lease is granted until a previous owner or incarnation must have stopped granting.
 * 4. A repeated request gets the lease of the first one, and takes no further tokens.
 *
 * Pure: each call passes the time. Cost: O(1) per request, and a small record per recent lease.
 */
import type { Decision, Limiter } from '../limiter.ts';
import {
  type LeaseRequest,
  type LeaseResponse,
  type LeaseReturn,
  MAX_REMEMBERED,
  REMEMBERED_LEASES,
} from './messages.ts';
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
  /** Identifies the request, if its sender retries idempotently. */
  readonly request: string | undefined;
  readonly response: LeaseResponse;
  isReturned: boolean;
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
  /** The leases of the last `leaseMs`, oldest first. */
  readonly #lent = new Map<number, Lent>();
  /** Older leases, for which a retry or a return may still arrive over a slow link. */
  readonly #overdue = new Map<number, Lent>();
  /** The leases of both maps, by request. */
  readonly #byRequest = new Map<string, Lent>();
  #lastLease: number;

  constructor(options: LeaseServerOptions) {
    this.#options = options;
    this.#lastLease = options.firstLease;
  }

  /** Tokens in outstanding leases. */
  get lent(): number {
    let sum = 0;
    for (const { tokens, isReturned } of this.#lent.values()) if (!isReturned) sum += tokens;
    return sum;
  }

  /**
   * @param ownEpoch an epoch in which this node is the owner, or undefined if it is not
   * @param sinceEpoch the epoch in which it became the owner
   */
  answer(
    wish: LeaseRequest,
    holder: string,
    ownEpoch: number | undefined,
    nowMs: number,
    sinceEpoch: number = ownEpoch ?? wish.epoch,
  ): LeaseResponse {
    this.#forget(nowMs);
    const { rules, leaseMs, buckets } = this.#options;
    const { key, need, waiting, want, session, serial } = wish;
    const request = session === undefined ? undefined : `${session} ${serial} ${holder}`;
    const earlier = request === undefined ? undefined : this.#byRequest.get(request);
    if (earlier?.key === key) return earlier.response;
    if (!rules.mayLend(wish.epoch, ownEpoch)) return closed(wish, DISAGREEMENT_MS);
    const opensAtMs = rules.opensAtMs(this.#since(sinceEpoch, nowMs), leaseMs);
    if (nowMs < opensAtMs) return closed(wish, Math.ceil(opensAtMs - nowMs));
    if (this.#options.startsEmpty) this.#capLevel(key, nowMs - opensAtMs);
    const { remaining } = buckets.peek(key);
    const ahead = Math.min(want, Math.floor(remaining / SHARE));
    const tokens = Math.max(need, Math.min(waiting, remaining), ahead);
    const decision = buckets.decide(key, tokens);
    // A request for 0 tokens always gets a lease, which carries later refunds back to the owner.
    if (!decision.allowed && tokens > 0) return answerTo(wish, 0, 0, decision);
    this.#lastLease += 1;
    const lease = this.#lastLease;
    // Report the remaining level, so that the client can deny its other queued calls locally.
    const response = answerTo(
      wish,
      lease,
      tokens,
      buckets.peek(key),
      this.#overdue.size < MAX_REMEMBERED / 2,
    );
    const overAtMs = nowMs + leaseMs;
    const lent: Lent = { key, holder, tokens, overAtMs, request, response, isReturned: false };
    this.#lent.set(lease, lent);
    if (request !== undefined) this.#byRequest.set(request, lent);
    return response;
  }

  /** Notes that this node knows the view of `epoch`, which starts the wait for the keys it brings. */
  learn(epoch: number, nowMs: number): void {
    this.#since(epoch, nowMs);
  }

  takeBack({ key, lease, tokens }: LeaseReturn, holder: string, nowMs: number): void {
    this.#forget(nowMs);
    const lent = this.#lent.get(lease) ?? this.#overdue.get(lease);
    const isKnown = lent?.key === key && lent.holder === holder && !lent.isReturned;
    if (isKnown) lent.isReturned = true;
    const { buckets, rules } = this.#options;
    const change = rules.givenBack(tokens, isKnown);
    if (change < 0) buckets.penalize(key, -change);
    else buckets.refund(key, change);
  }

  /** Ages the leases. Unless returned, their tokens count as spent, and the bucket refills over time. */
  #forget(nowMs: number): void {
    const { buckets, rules, leaseMs } = this.#options;
    for (const [lease, lent] of this.#lent) {
      if (lent.overAtMs > nowMs) break;
      this.#lent.delete(lease);
      this.#overdue.set(lease, lent);
      if (!lent.isReturned) buckets.refund(lent.key, rules.unheardRest(lent.tokens));
    }
    for (const [lease, { overAtMs, request }] of this.#overdue) {
      const isRecent = nowMs < overAtMs + REMEMBERED_LEASES * leaseMs;
      if (isRecent && this.#overdue.size <= MAX_REMEMBERED) break;
      this.#overdue.delete(lease);
      if (request !== undefined) this.#byRequest.delete(request);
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
  mayExtend = false,
): LeaseResponse {
  const { remaining, resetAfterMs } = left;
  // `Infinity` cannot be encoded. It occurs only if a faulty peer requests more than the capacity.
  const retryAfterMs = Math.min(left.retryAfterMs, Number.MAX_SAFE_INTEGER);
  return {
    key,
    serial,
    lease,
    tokens,
    remaining,
    retryAfterMs,
    resetAfterMs,
    isOpen: true,
    mayExtend,
  };
}

function closed({ key, serial }: LeaseRequest, retryAfterMs: number): LeaseResponse {
  const nothing = { lease: 0, tokens: 0, remaining: 0, resetAfterMs: retryAfterMs };
  return { key, serial, retryAfterMs, isOpen: false, ...nothing };
}
