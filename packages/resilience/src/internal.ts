/** What other `@ds` packages need from this one. It may change in any release. */

export { exponentialMs, fullJitterMs } from './backoff.ts';
