/**
 * Detects an owner that is connected, but does not run this cache.
 *
 * A node that never creates the cache, or gives it another name, drops its requests. The other nodes
 * would then load that node's keys without caching them, for ever and in silence. A node that is
 * still starting looks the same at first, so the report waits.
 */
import type { Clock } from '@ds/clock';
import { type NodeId, TransportError } from '@ds/transport';

const GRACE_MS = 5_000;

export class UnansweredOwners {
  readonly #name: string;
  readonly #clock: Clock;
  readonly #onProblem: (problem: string) => void;
  /** When each owner first let a request time out, or `Infinity` if it has answered or been reported. */
  readonly #silentSinceMs = new Map<NodeId, number>();

  constructor(name: string, clock: Clock, onProblem: (problem: string) => void) {
    this.#name = name;
    this.#clock = clock;
    this.#onProblem = onProblem;
  }

  answered(owner: NodeId): void {
    this.#silentSinceMs.set(owner, Number.POSITIVE_INFINITY);
  }

  /** Call it with the error of each failed request. Reports each owner at most once. */
  failed(owner: NodeId, error: unknown): void {
    // A request to a node that is not connected fails with another code, without waiting.
    if (!(error instanceof TransportError) || error.code !== 'REQUEST_TIMED_OUT') return;
    const nowMs = this.#clock.monotonic();
    const sinceMs = this.#silentSinceMs.getOrInsert(owner, nowMs);
    if (nowMs < sinceMs + GRACE_MS) return;

    this.#silentSinceMs.set(owner, Number.POSITIVE_INFINITY);
    this.#onProblem(
      `the owner '${owner}' has never answered, so its keys are not cached and cannot be deleted. ` +
        `Create a ClusterCache with the name '${this.#name}' on that node, or remove it from the ring`,
    );
  }

  viewChanged(nodes: readonly NodeId[]): void {
    for (const node of this.#silentSinceMs.keys()) {
      if (!nodes.includes(node)) this.#silentSinceMs.delete(node);
    }
  }
}
