/**
 * Where a saga stands in the index. It follows from what can be done next, so the index is a
 * function of the histories, and both change in one commit.
 */
import type { RunCore } from './run-core.ts';

/**
 * `ready`: somebody works on it, or should. `asleep`: until a time. `waiting`: for a signal.
 * `parked`: for an operator.
 */
export type State = 'ready' | 'asleep' | 'waiting' | 'parked' | 'ended';

export const STATES: readonly State[] = ['ready', 'asleep', 'waiting', 'parked', 'ended'];

export interface IndexState {
  readonly state: State;
  /** When it started, is to wake up, or ended; 0 where that does not matter. */
  readonly atMs: number;
  /** The program that works on it. */
  readonly owner?: string | undefined;
}

/** A parked step holds up the sleeps of other branches, too: an operator is to look at it first. */
export function indexStateOf(core: RunCore): IndexState {
  const { owner } = core;
  if (core.ending !== undefined) return { state: 'ended', atMs: core.endedAtMs, owner };
  let atMs = Number.POSITIVE_INFINITY;
  let isParked = false;
  for (const action of core.next()) {
    if (action.do === 'ask') isParked = true;
    else if (action.do === 'wait') atMs = Math.min(atMs, action.atMs ?? atMs);
    else if ('atMs' in action && action.atMs > 0) atMs = Math.min(atMs, action.atMs);
    else return { state: 'ready', atMs: core.startedAtMs, owner };
  }
  if (isParked) return { state: 'parked', atMs: 0, owner };
  return atMs < Number.POSITIVE_INFINITY
    ? { state: 'asleep', atMs, owner }
    : { state: 'waiting', atMs: 0, owner };
}

export function isSameIndexState(a: IndexState | undefined, b: IndexState | undefined): boolean {
  return a?.state === b?.state && a?.atMs === b?.atMs && a?.owner === b?.owner;
}
