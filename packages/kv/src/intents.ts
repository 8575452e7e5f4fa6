export { asStored, isAsStored } from './intents/as-stored.ts';
export { type CapturedEvent, committedEvents } from './intents/captured-events.ts';
export { type Claim, type ClaimedSpan, Claims, LockNames } from './intents/claims.ts';
export {
  decodeStored,
  encodeEnvelope,
  encodeStored,
  type Intent,
  isReservedKey,
  isTransactionId,
  peekStored,
  RESERVED_PREFIX,
  recordKey,
  type Stored,
} from './intents/format.ts';
export type { IndexedAs, IndexPosition, IndexScan, TransactionHooks } from './intents/hooks.ts';
export {
  committedPage,
  conditionalOn,
  escaped,
  mayBeInternal,
  TOMBSTONE,
} from './intents/plain-calls.ts';
export { type Committed, readThrough } from './intents/read-through.ts';
