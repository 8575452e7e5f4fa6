/** A hash ring that nodes join and leave, as the `view` of a cache or a rate limiter. */

/** @private */
export { CurrentRing, type CurrentRingOptions, type Roster } from './ring/current-ring.ts';
export {
  openRing,
  type Ring,
  type RingOptions,
  type RingStatus,
  type RingView,
} from './ring/open-ring.ts';
