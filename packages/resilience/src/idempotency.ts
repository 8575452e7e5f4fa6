export {
  IdempotentCalls,
  type IdempotentCallsOptions,
  type IdempotentOptions,
} from './idempotent-calls.ts';
export {
  RedisIdempotencyStore,
  type RedisIdempotencyStoreOptions,
} from './redis-idempotency-store.ts';
export {
  type IdempotencyStore,
  SharedIdempotentCalls,
  type SharedIdempotentCallsOptions,
  type SharedIdempotentOptions,
} from './shared-idempotent-calls.ts';
