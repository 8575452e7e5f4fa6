/** A program that takes the types of its test switches from the constructor. */
import { DistributedLimiter, type DistributedLimiterOptions } from '@ds/ratelimit/distributed';

export function createLenient(options: DistributedLimiterOptions): DistributedLimiter {
  return new DistributedLimiter(options, {
    opensAtMs: (sinceMs) => sinceMs,
    endsAtMs: (askedAtMs, leaseMs) => askedAtMs + leaseMs,
    mayLend: (wishEpoch, ownEpoch) => wishEpoch === ownEpoch,
    sureLevel: (refilled) => refilled,
    givenBack: (rest) => rest,
    refunded: (tokens, cost) => tokens + cost,
    unheardRest: (lent) => lent,
  });
}
