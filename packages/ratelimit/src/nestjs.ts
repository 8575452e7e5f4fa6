export {
  NestThrottlerStorage,
  type NestThrottlerStorageOptions,
  type ThrottlerRecord,
} from './http/nest-throttler-storage.ts';
