/**
 * The decisions on which coherence rests, one function each, so that each can be read, and tested
 * by replacing it with a wrong one.
 */
import type { Session } from './sharers.ts';
import type { ClusterResponse } from './messages.ts';
import type { Start } from './ownership-tracker.ts';

export interface ClusterRules {
  /**
   * How long an owner waits for a holder that is silent, by its own clock, so that the holder's
   * lease has run out by the holder's: this clock may be fast while the other one is slow.
   */
  waitMs(leaseMs: number, maxClockDrift: number): number;
  /** Whether the result of a load may be kept: nothing has made it old since it began. */
  mayKeep(load: Running | undefined, token: number): boolean;
  /** Those whose answer, or whose end, an invalidation has to wait for. */
  toWaitFor(holders: readonly Session[]): readonly Session[];
  /** When an owner may hand out values: all who go by an older view have learnt of this one. */
  grantsFromMs(start: Start, viewLagMs: number): number;
  /** When it may say that a value is gone: what the former owner has granted has run out. */
  confirmsFromMs(start: Start, viewLagMs: number, waitMs: number): number;
  /** Whether an owner's view is at least as new as that of the node which asks it. */
  isAbreast(epoch: number | undefined, asked: number): boolean;
  /** Whether a lease goes on after this answer of the owner. */
  isRenewed(response: ClusterResponse): boolean;
  /** Whether a caller may share the result of a fetch that was under way when he came. */
  mayJoin(isCovered: boolean): boolean;
  /** Whether what an owner did at `epoch` still counts: it has been the owner ever since. */
  isStillOwned(epoch: number, start: Start | undefined): boolean;
}

/** A load that somebody was told to do. */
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
