/**
 * Backpressure on the writers of a log.
 *
 * An appended write cannot be withdrawn. If the backlog took longer to commit than a call may wait,
 * the replicas would work only on writes that time out as uncertain. So writes queue before the
 * append, where a timeout has no effect, and for only half of their time, which leaves the rest
 * for the commit. This also bounds a group commit, and thus the stalls of the event loop.
 */
import type { Waiters } from '@ds/internal';
import { KvError } from '@ds/kv';
import type { ReplicaLog } from './replica-log.ts';

/** Twice a feed's window, so that the next batches are ready when it opens. */
const MAX_BACKLOG_BYTES = 8 * 2 ** 20;

interface Writer {
  readonly log: ReplicaLog;
  /** Checked whenever the backlog shrinks. */
  readonly waiters: Waiters;
  readonly settings: { readonly self: string; readonly timeoutMs: number };
}

/** False for a stalled or failed log, whose `append` reports the cause. */
export function isBacklogged(log: ReplicaLog): boolean {
  return log.backlogBytes >= MAX_BACKLOG_BYTES && !log.isStalled && !log.failure;
}

/**
 * Waits until the backlog has shrunk, or `isDeposed`. Writers resume in the order of their calls,
 * and must check again, since earlier ones may have refilled the log.
 * @throws {KvError} `KV_UNAVAILABLE` once half of the call's time has passed
 */
export async function awaitBacklog(
  { log, waiters, settings }: Writer,
  { deadline, signal }: { readonly deadline: number; readonly signal: AbortSignal | undefined },
  isDeposed: () => boolean,
): Promise<void> {
  const limit = { deadline: deadline - settings.timeoutMs / 2, signal };
  if (await waiters.until(() => !isBacklogged(log) || isDeposed(), limit)) return;
  throw overloaded(settings.self, log.backlogBytes);
}

export function overloaded(node: string, pendingBytes: number): KvError {
  const message =
    `writes reach ${node} faster than they commit (${pendingBytes} bytes are pending); ` +
    'the call had no effect, so retry with less concurrency, or check the replicas and their disks';
  return new KvError('KV_UNAVAILABLE', message);
}
