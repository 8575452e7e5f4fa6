/** Bounds a wait, and classifies the failures after which background work tries again. */
import { type Clock, deadline } from '@ds/clock';
import { orAborted } from '@ds/internal';

const TRANSIENT: ReadonlySet<unknown> = new Set([
  'KV_UNAVAILABLE',
  'KV_UNCERTAIN',
  'TXN_UNAVAILABLE',
  'TXN_TIMEOUT',
]);

export function codeOf(error: unknown): unknown {
  return (error as { code?: unknown } | undefined)?.code;
}

/** The transport's hint for a programmer who forgot a handler. It means nothing to an operator. */
const HANDLER_HINT = /, nor ever before: does it have Requests '[^']*'\?/;

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message.replace(HANDLER_HINT, '') : String(error);
}

/** Whether a call failed only because a quorum or a server was missing. */
export function isTransient(error: unknown): boolean {
  return TRANSIENT.has(codeOf(error));
}

/** Resolves with whether `work` finished within `ms`. It gets a signal that aborts then. */
export async function within(
  clock: Clock,
  ms: number,
  outer: AbortSignal | undefined,
  work: (signal: AbortSignal) => Promise<unknown>,
): Promise<boolean> {
  using limit = deadline(clock, ms, outer);
  try {
    await orAborted(work(limit.signal), limit.signal);
    return true;
  } catch (error) {
    outer?.throwIfAborted();
    if (limit.signal.aborted) return false;
    throw error;
  }
}
