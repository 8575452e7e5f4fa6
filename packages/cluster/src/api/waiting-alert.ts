/**
 * Reports waiting calls once. Raft's client closes its alert when any call succeeds. While only some
 * calls wait, as on a full disk, it would raise the alert again after each renewal of a lease.
 */
import type { Clock } from '@ds/clock';

/** A call waits this long for its alert, so an earlier repeat concerns the same wait. */
const SAME_WAIT_MS = 10_000;

export function oncePerWait(
  clock: Clock,
  onProblem: (problem: string) => void,
): (problem: string) => void {
  let last = { problem: '', atMs: 0 };
  return (problem) => {
    const atMs = clock.monotonic();
    const isRepeat = problem === last.problem && atMs - last.atMs < SAME_WAIT_MS;
    last = { problem, atMs };
    if (!isRepeat) onProblem(problem);
  };
}
