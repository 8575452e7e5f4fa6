export { RateLimitError, type RateLimitErrorCode } from './errors.ts';
export {
  DistributedLimiter,
  type DistributedLimiterOptions,
  type DistributedLimiterStatus,
  type Owner,
} from './leases/distributed-limiter.ts';
export type { WhenAway } from './fallback.ts';
