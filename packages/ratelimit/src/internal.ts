/** What other `@ds` packages need from this one. It may change in any release. */

export type { Counts } from './counts.ts';
export { applyCall, limiterId, NamedLimit, parseLimiterId } from './named-limit.ts';
export { type Policy, type Rate, readPolicy } from './policy.ts';
export { type LimiterBackend, type RemoteDecision, RemoteLimiter } from './remote-limiter.ts';
export { reserve } from './reservations.ts';
export type { Delivery } from './sent-decisions.ts';
