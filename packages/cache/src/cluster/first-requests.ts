/**
 * Repeats the requests that an owner has dropped, because it had not opened its cache yet.
 *
 * A node may get keys a moment before its program creates the cache, as when that first awaits the ring.
 * A transport drops the messages of a channel that is not open, so their callers would wait for a whole
 * timeout. Instead, the owner tells its peers when it has opened. A repetition is as harmless as a
 * message that the network has duplicated.
 */
import type { NodeId } from '@ds/transport';
import type { ClusterResponse } from './messages.ts';

export class FirstRequests {
  readonly #pending = new Set<{ readonly owner: NodeId; readonly repeat: () => void }>();

  /** Resolves with the first response. Only the failure of the original request counts. */
  send(owner: NodeId, request: () => Promise<ClusterResponse>): Promise<ClusterResponse> {
    const { promise, resolve, reject } = Promise.withResolvers<ClusterResponse>();
    const pending = { owner, repeat: () => void request().then(resolve, () => {}) };
    this.#pending.add(pending);
    request().then(resolve, reject);
    return promise.finally(() => this.#pending.delete(pending));
  }

  repeat(owner: NodeId): void {
    for (const pending of this.#pending) if (pending.owner === owner) pending.repeat();
  }
}
