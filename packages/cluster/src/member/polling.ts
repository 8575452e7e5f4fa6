/** Polling and retrying, for the operations on stores that wait until the cluster allows them. */
import { type Clock, sleep } from '@ds/clock';

export { codeOf, isTransient, messageOf, within } from '@ds/raft-store/internal';

const POLL_MS = 25;

export function pause(clock: Clock, signal: AbortSignal, ms: number = POLL_MS): Promise<void> {
  return sleep(clock, ms, signal);
}

/** Polls until `holds` returns true. */
export async function until(
  clock: Clock,
  signal: AbortSignal,
  holds: () => boolean,
): Promise<void> {
  while (!holds()) await pause(clock, signal);
}
