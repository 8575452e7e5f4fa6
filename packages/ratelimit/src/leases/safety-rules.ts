/**
 * The decisions on which the bound of a shared limit rests. docs/distributed.md argues why they
 * hold.
 *
 * All of them follow from one time, `leaseMs`. In its first half every node learns of a new view. A
 * lease that a former owner still gives then is over by the end of the second half.
 */
export interface LeaseRules {
  /** When a node may begin to lend, which noticed at `sinceMs` that it owns a key. */
  opensAtMs(sinceMs: number, leaseMs: number): number;
  /** When whoever asked at `askedAtMs` stops spending. From then on the rest may be given back. */
  endsAtMs(askedAtMs: number, leaseMs: number): number;
  /**
   * Whether a wish is for this owner, by the views of both.
   * @param ownEpoch since when this node owns the key; undefined when it does not
   */
  mayLend(wishEpoch: number, ownEpoch: number | undefined): boolean;
  /** What a bucket holds for sure, into which so much has come since its owner opened. */
  sureLevel(refilled: number): number;
  /**
   * How much goes back into the bucket when a lease is over; negative for a penalty.
   * @param isOut whether this owner knows the lease, and has not heard of its end before
   */
  givenBack(rest: number, isOut: boolean): number;
  /** What a lease holds after a caller has given back `cost`. */
  refunded(tokens: number, cost: number): number;
  /** How much of a lease goes back when its time is up without a word from its holder. */
  unheardRest(lent: number): number;
}

export const leaseRules: LeaseRules = {
  opensAtMs: (sinceMs, leaseMs) => sinceMs + leaseMs,
  // A tenth of `leaseMs` is left for clocks that differ, and for the rest to travel.
  endsAtMs: (askedAtMs, leaseMs) => askedAtMs + 0.4 * leaseMs,
  mayLend: (wishEpoch, ownEpoch) => wishEpoch === ownEpoch,
  sureLevel: (refilled) => refilled,
  // A message may come twice, and from before a restart.
  givenBack: (rest, isOut) => (isOut ? rest : 0),
  refunded: (tokens, cost) => tokens + cost,
  // Silence may mean that all of it was spent.
  unheardRest: () => 0,
};
