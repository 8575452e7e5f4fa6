/**
 * Takes over from dead workers. The worker that does so is responsible for their sagas from then
 * on. takeover.ts then claims each saga when it is due.
 *
 * The rule: a worker appends `inherited` to the dead worker's stream at the version that it has read.
 * A late heartbeat or a competing takeover therefore makes that append fail.
 */
import type { Journal } from '@ds/journal';
import { isConflict } from '../../store/journal-errors.ts';
import { workerStreamOf } from '../../store/stream-names.ts';
import type { WorkerLiveness } from './worker-liveness.ts';

/** A takeover names at most this many workers, which keeps its append small. */
const MAX_TAKEOVERS = 100;
/** This many of them are the oldest, whose expired sagas a short-lived worker would otherwise never reach. */
const OLDEST_TAKEOVERS = 20;

export interface TakeoverOptions {
  /** Takes over only from workers that have left or are long gone. */
  readonly onlyIfLongGone: boolean;
  readonly signal: AbortSignal;
}

/**
 * A dead worker leaves behind all the workers that it had inherited, so one append takes over many.
 * Whether it succeeds or conflicts, the streams then have a record that this worker has not read.
 * Reading it repeats this call for the orphans that remain.
 * @returns the position of the takeover, if there was one
 */
export async function inheritOrphans<Tx>(
  journal: Journal<Tx>,
  members: WorkerLiveness,
  { onlyIfLongGone, signal }: TakeoverOptions,
): Promise<number | undefined> {
  const orphans = members
    .orphans()
    .filter(({ name }) => !onlyIfLongGone || members.isIdle(name) || members.isLongGone(name))
    .sort((a, b) => members.heardAtMs(a.name)! - members.heardAtMs(b.name)!);
  // The latest workers most likely have unfinished sagas. Those in the middle wait for the next append.
  orphans.splice(OLDEST_TAKEOVERS, orphans.length - MAX_TAKEOVERS);
  if (orphans.length === 0) return undefined;

  const records = [{ type: 'inherited', data: { by: members.self } }];
  const writes = orphans.map(({ name, version }) => ({
    stream: workerStreamOf(name),
    expectedVersion: version,
    records,
  }));
  try {
    return (await journal.append(writes, { signal })).position;
  } catch (error) {
    // Another worker took over first, or a suspected worker is alive.
    if (!isConflict(error)) throw error;
    return undefined;
  }
}
