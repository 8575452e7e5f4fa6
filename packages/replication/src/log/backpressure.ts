/**
 * Makes writers wait while the log has too many uncommitted or unsynced entries.
 *
 * An appended write cannot be withdrawn. If the backlog took longer to commit than a call may wait,
 * every write would time out with an unknown outcome, and the replicas would work only on such
 * writes. So writes wait before the append, where a timeout is harmless. They wait for only half of
 * their timeout, which leaves the rest for the commit. The limit also bounds the size of a group
 * commit, and thus how long one blocks the event loop.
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
 * Waits until the log's backlog is below the limit, or `isDeposed` returns true. Writers resume in
 * the order of their calls. Each must check the backlog again, since the writers before it may have
 * refilled the log.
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
