/** Former names of public exports, kept for compatibility. */

import type { LockHandle } from './interfaces/cluster.ts';
import {
  type ForceNewClusterOptions,
  type ForceNewClusterResult,
  forceNewCluster,
} from './operator/backup/force-new-cluster.ts';

/** @deprecated Use {@link LockHandle}. */
export type Held = LockHandle;

/** @deprecated Use {@link ForceNewClusterOptions}. */
export type ContinueAloneOptions = ForceNewClusterOptions;

/** @deprecated Use {@link ForceNewClusterResult}. */
export type ContinuedAlone = ForceNewClusterResult;

/** @deprecated Use {@link forceNewCluster}. */
export const continueAlone: typeof forceNewCluster = forceNewCluster;
