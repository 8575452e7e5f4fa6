export { RateLimitError, type RateLimitErrorCode } from './errors.ts';
export { type LimiterService, serveLimiters } from './processes/primary.ts';
export {
  connectLimiter,
  type WorkerLimiterOptions,
} from './processes/worker.ts';
