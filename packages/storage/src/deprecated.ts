/** Deprecated aliases exported by `@ds/storage`. */
import {
  ignoreResourceExhaustion,
  inPreallocatedSpace,
  isResourceExhausted,
  removeBestEffort,
} from './errors.ts';

/** @deprecated Use `isResourceExhausted`. */
export const isShortage: typeof isResourceExhausted = isResourceExhausted;

/** @deprecated Use `ignoreResourceExhaustion` from `@ds/storage/engine`. */
export const unlessShortage: typeof ignoreResourceExhaustion = ignoreResourceExhaustion;

/** @deprecated Use `inPreallocatedSpace` from `@ds/storage/engine`. */
export const inTakenRoom: typeof inPreallocatedSpace = inPreallocatedSpace;

/** @deprecated Use `removeBestEffort` from `@ds/storage/engine`. */
export const clearAway: typeof removeBestEffort = removeBestEffort;
