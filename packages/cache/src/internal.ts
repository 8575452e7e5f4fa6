/** What other `@ds` packages need from this one. It may change in any release. */

export { instant } from './lease.ts';
