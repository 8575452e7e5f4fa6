/**
 * The decisions that coherence depends on. Each is a separate function, so that mutation tests can
 * replace it with a faulty one.
 */

import type { ClusterResponse } from './messages.ts';
import type { Start } from './ownership-tracker.ts';
import type { Session } from './sharers.ts';

export interface ClusterRules {
  /**
   * How long an owner waits for an unresponsive sharer, on the owner's clock. The sharer's lease
   * must have expired by then, even if the owner's clock is fast and the sharer's is slow.
   */
  waitMs(leaseMs: number, maxClockDrift: number): number;
  /** Whether a load's result may be cached: its token has not been revoked. */
  mayKeep(load: Running | undefined, token: number): boolean;
  /** The sessions that must confirm or expire before an invalidation completes. */
  toWaitFor(holders: readonly Session[]): readonly Session[];
  /** When a new owner may start serving: after every node has learned of the view. */
  grantsFromMs(start: Start, viewLagMs: number): number;
  /** When a new owner may confirm invalidations: after the previous owner's leases have expired. */
  confirmsFromMs(start: Start, viewLagMs: number, waitMs: number): number;
  /** Whether the owner's view is at least as new as the requester's. */
  isAbreast(epoch: number | undefined, asked: number): boolean;
  /** Whether this response from the owner extends the lease. */
  isRenewed(response: ClusterResponse): boolean;
  /** Whether a caller may join a fetch that is already in flight. */
  mayJoin(isCovered: boolean): boolean;
  /** Whether this node has owned the key without interruption since `epoch`. */
  isStillOwned(epoch: number, start: Start | undefined): boolean;
}

/** A granted load. */
export interface Running {
  readonly token: number;
}

export const clusterRules: ClusterRules = {
  waitMs: (leaseMs, maxClockDrift) => (leaseMs * (1 + maxClockDrift)) / (1 - maxClockDrift),
  mayKeep: (load, token) => load?.token === token,
  toWaitFor: (holders) => holders,
  grantsFromMs: (start, viewLagMs) => start.atMs + viewLagMs,
  confirmsFromMs: (start, viewLagMs, waitMs) => start.atMs + viewLagMs + waitMs,
  isAbreast: (epoch, asked) => epoch !== undefined && epoch >= asked,
  isRenewed: ({ type }) => type === 'done',
  mayJoin: (isCovered) => isCovered,
  isStillOwned: (epoch, start) => start !== undefined && epoch >= start.epoch,
};
