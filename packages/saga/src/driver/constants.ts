/** How soon to try again what a full disk, or a database that is away, has refused. */
export const RETRY_MS = 1_000;

/**
 * No timer is longer. Sleeps end by the wall clock, which may jump: after a laptop has slept, or
 * when it is set. This is how late that is noticed.
 */
export const MAX_TIMER_MS = 600_000;
