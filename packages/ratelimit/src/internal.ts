/** What other `@ds` packages need from this one. It may change in any release. */

export { type LimiterBackend, type RemoteDecision, RemoteLimiter } from './remote-limiter.ts';
export { type Reservation, type Reserve, release, reserve } from './reservations.ts';
export type { Delivery } from './sent-decisions.ts';
