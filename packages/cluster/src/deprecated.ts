/** Former names of public exports, kept for compatibility. */

import {
  type ForceNewClusterOptions,
  type ForceNewClusterResult,
  forceNewCluster,
} from './backup/force-new-cluster.ts';
import type { LockHandle } from './cluster.ts';

/** @deprecated Use {@link LockHandle}. */
export type Held = LockHandle;

/** @deprecated Use {@link ForceNewClusterOptions}. */
export type ContinueAloneOptions = ForceNewClusterOptions;

/** @deprecated Use {@link ForceNewClusterResult}. */
export type ContinuedAlone = ForceNewClusterResult;

/** @deprecated Use {@link forceNewCluster}. */
export const continueAlone: typeof forceNewCluster = forceNewCluster;
