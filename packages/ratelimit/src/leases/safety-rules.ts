/**
 * The decisions that the bound of a distributed limit depends on. docs/distributed.md gives the
 * argument.
 *
 * All derive from `leaseMs`. Every node learns of a new view in its first half, so the previous
 * owner has stopped granting leases before the new one starts.
 *
 * No fault lets a token be spent twice:
 * - The tokens of a lost message are never spent, and an unreturned lease counts as spent.
 * - A repeated request gets the same lease. A return is accepted once, and only from its holder.
 * - The tokens of a delayed message, a suspended host or a previous owner count as on lease.
 * - A restarted owner recognizes no old lease ids, and no wall clock is used.
 */
export interface LeaseRules {
  /** When a node that learned of its ownership at `sinceMs` may start granting leases. */
  opensAtMs(sinceMs: number, leaseMs: number): number;
  /**
   * When a lease requested at `askedAtMs` expires, unless it is extended. Its unspent tokens
   * may be returned afterwards.
   */
  endsAtMs(askedAtMs: number, leaseMs: number): number;
  /**
   * Whether the requester's view and this node's view agree that this node is the owner.
   * @param ownEpoch the epoch in which this node became the owner, or undefined if it is not
   */
  mayLend(wishEpoch: number, ownEpoch: number | undefined): boolean;
  /**
   * A safe lower bound on the level of a bucket that has refilled by this much since its owner
   * became active.
   */
  sureLevel(refilled: number): number;
  /**
   * Tokens credited to the bucket for a returned lease. Negative for a penalty.
   * @param isOut whether this owner granted the lease, and it has not been returned before
   */
  givenBack(rest: number, isOut: boolean): number;
  /** A lease's tokens after a refund of `cost`. */
  refunded(tokens: number, cost: number): number;
  /** Tokens credited to the bucket when a lease expires without being returned. */
  unheardRest(lent: number): number;
}

export const leaseRules: LeaseRules = {
  opensAtMs: (sinceMs, leaseMs) => sinceMs + leaseMs,
  // Leaves a tenth of `leaseMs` for clock drift and for the return message.
  endsAtMs: (askedAtMs, leaseMs) => askedAtMs + 0.4 * leaseMs,
  mayLend: (wishEpoch, ownEpoch) => wishEpoch === ownEpoch,
  sureLevel: (refilled) => refilled,
  // A return may be duplicated, or may belong to a lease from before a restart.
  givenBack: (rest, isOut) => (isOut ? rest : 0),
  refunded: (tokens, cost) => tokens + cost,
  // The holder may have spent all of them.
  unheardRest: () => 0,
};
