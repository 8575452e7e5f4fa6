/**
 * Readiness probe: performs a linearizable read, because a node that knows a leader may still be
 * partitioned from it or lagging.
 *
 * Cost: one heartbeat round, shared with concurrent reads.
 */
import { type Clock, deadline } from '@ds/clock';
import type { KvNode } from './kv-node.ts';

/** Below the default Kubernetes probe timeout of one second. */
const WITHIN_MS = 800;
const ANY_KEY = Uint8Array.of(0);

/** The reason why this node is not ready, or `undefined` if it is. */
export async function whyNotReady(node: KvNode, clock: Clock): Promise<string | undefined> {
  const { failure, membership, self } = node;
  if (failure !== undefined) return failure;
  if (!membership.isMember) return `'${self}' is not a cluster member`;
  using limit = deadline(clock, WITHIN_MS);
  try {
    await node.get(ANY_KEY, { signal: limit.signal });
    return undefined;
  } catch (error) {
    if (!limit.signal.aborted) return (error as Error).message;
    const { leader } = node;
    const what = leader === undefined ? 'there is no leader' : `leader '${leader}' is too slow`;
    return `${what}: a read took longer than ${WITHIN_MS} ms`;
  }
}
