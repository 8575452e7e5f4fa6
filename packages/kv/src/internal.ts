/** What other `@ds` packages need from this one. It may change in any release. */

export { conflict, fenced, hasCode, holds } from './errors.ts';
export { forwardGet, forwardPut } from './forward.ts';
export { asStored, isAsStored } from './intents/as-stored.ts';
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
export {
  committedPage,
  conditionalOn,
  escaped,
  mayBeInternal,
  TOMBSTONE,
} from './intents/plain-calls.ts';
export { type Committed, readThrough } from './intents/read-through.ts';
export { engineProblems } from './problem.ts';
export { createRemoteKv, type RemoteKvOptions } from './remote/connect-kv.ts';
