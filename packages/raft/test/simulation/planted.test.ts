import { describe, expect, it } from 'vitest';
import { findBug, MAX_EVENTS } from '../planted.ts';
import { describeAction } from '../schedules/action.ts';
import { plantedBugs } from '../schedules/planted-bugs.ts';

/** A seed that exposes each bug. `npm run planted` searches from 1. */
const KNOWN: Readonly<Record<string, number>> = {
  'a vote is not persisted': 50,
  'a term is not persisted': 3,
  'an older term is committed by counting': 5006,
  'an append is acknowledged before it is on disk': 30,
  'a deposed leader serves reads': 236,
  'a new leader serves reads before it has committed': 185,
  'a minority confirms the read of a follower': 236,
  'a retried write is applied twice': 2,
  'session results are lost on snapshot': 1354,
  'a stale append truncates the log': 67,
  'an append is acknowledged by index (ABA)': 143,
  'a snapshot replaces a newer log': 112,
  'a member votes twice in a term': 1,
  'a vote goes to an outdated log': 6,
  'a joint quorum is one of the new members alone': 28,
  'learners count': 959,
  'members change before the leader has committed in its term': 2167,
  'a configuration counts only once it is committed': 31,
  'members change during another change': 471,
  'a joint configuration is left before it is committed': 28,
  'a lease does not allow for clocks that drift': 16,
  'a lease outlives a leadership transfer': 1776,
  'a lease counts from the response, not from the request': 72,
  'a lease outlives a host suspend': 499,
  'a vote of the same term is not held back': 183,
  'a restarted member expires sessions in another order': 225,
  'a restarted member forgets the lease it granted': 169,
};

/** Further seeds to try, in case a change to the search has shifted the runs. */
const BUDGET = 300;

it('every planted bug has a known seed', () => {
  expect(plantedBugs.map(({ name }) => name).sort()).toEqual(Object.keys(KNOWN).sort());
});

describe('the schedule search detects, with a short schedule, that', () => {
  it.each(plantedBugs)('$name', async (bug) => {
    const { caught, events, shrunk } = await findBug(bug, {
      firstSeed: KNOWN[bug.name]!,
      seeds: BUDGET,
      enough: MAX_EVENTS,
      signal: new AbortController().signal,
      progress: () => {},
    });
    expect(caught).toBe(true);
    const steps = shrunk?.actions.map(describeAction).join('\n');
    expect(events, steps).toBeLessThanOrEqual(MAX_EVENTS);
  });
});
