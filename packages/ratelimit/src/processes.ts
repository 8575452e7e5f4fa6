export { RateLimitError, type RateLimitErrorCode } from './errors.ts';
export { type LimiterService, serveLimiters } from './processes/primary.ts';
export {
  connectLimiter,
  type WorkerLimiter,
  type WorkerLimiterOptions,
  type WorkerLimiterStatus,
} from './processes/worker.ts';
