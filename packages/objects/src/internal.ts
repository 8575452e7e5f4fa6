/** What other `@ds` packages need from this one. It may change in any release. */

export { type ListAllOptions, listAll } from './listing.ts';
export { markSpent, spend } from './spent-streams.ts';
