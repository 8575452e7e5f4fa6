/**
 * Ends a new owner's wait as soon as the previous owners have released their keys.
 *
 * Without word from them, a new owner confirms no invalidation until their leases must have expired. So
 * each node of a new view asks every node of the view before it for a *release*. That node agrees once:
 *
 * 1. It has seen the new view. It then grants nothing under the old one, and no longer serves the values
 *    of the keys that it has lost.
 * 2. Its sharers have ended the leases that it granted before.
 * 3. Its own wait under the old view is over, which covers the owners of all views before that.
 *
 * If a node is dead or cut off, it does not agree, and the wait lasts as long as the leases.
 *
 * No other node knows of the leases that this node has granted before a restart. So it asks only for a
 * view that its earlier incarnations cannot have seen.
 *
 * Cost: a few messages between each pair of nodes, and one for each lease, per change of the view.
 */
import { type Clock, sleep } from '@ds/clock';
import { type ViewHost, waitUnless } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import type { Directory } from './directory.ts';
import type { DirectoryDriver, Exchange } from './directory-driver.ts';
import type { OwnershipTracker, Start } from './ownership-tracker.ts';
import { type ClusterView, nodesOf } from './view.ts';

export interface TakeoverOptions {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly ownership: OwnershipTracker;
  readonly directory: Directory;
  readonly owner: DirectoryDriver;
  readonly exchange: Exchange;
  /** Of one request. */
  readonly timeoutMs: number;
  /** Given if it has seen a view since this cache's earlier incarnations have ended. */
  readonly host: ViewHost | undefined;
}

const RETRY_MS = 50;

export class Takeover {
  readonly #options: TakeoverOptions;
  readonly #closed = new AbortController();
  /** No earlier incarnation has seen a view after this one. */
  #firstEpoch: number | undefined;
  #epoch: number | undefined;

  constructor(options: TakeoverOptions) {
    this.#options = options;
  }

  /** @param view the tracker's latest view, which it trusts */
  observe(view: ClusterView): void {
    if (view.epoch === this.#epoch) return;
    const { self, ownership, host } = this.#options;
    this.#epoch = view.epoch;
    this.#firstEpoch ??= host?.firstEpoch ?? view.epoch;
    const previous = view.epoch > this.#firstEpoch ? ownership.previousView : undefined;
    if (previous === undefined) return;

    // A node that has left still gets the deletions of tags and prefixes from processes that lag.
    const isConcerned = [...nodesOf(view), ...nodesOf(previous)].includes(self);
    if (isConcerned) void this.#takeOver(previous, ownership.latest!);
  }

  close(): void {
    this.#closed.abort();
  }

  async #takeOver(previous: ClusterView, start: Start): Promise<void> {
    const { directory, owner } = this.#options;
    const asking = nodesOf(previous).map((node) => this.#isReleasedBy(node, previous, start));
    const answers = await Promise.all(asking);
    if (answers.includes(false) || this.#closed.signal.aborted) return;
    directory.released(start.epoch);
    owner.tick();
  }

  /** Asks until `node` agrees, or the wait is over anyway. */
  async #isReleasedBy(node: NodeId, previous: ClusterView, start: Start): Promise<boolean> {
    const { self, clock, directory, owner, exchange, timeoutMs } = this.#options;
    const { signal } = this.#closed;
    const request = { type: 'release', epoch: start.epoch, previous: previous.epoch } as const;

    while (!exchange.isClosed() && directory.mayHaveLeasesBefore(start, clock.monotonic())) {
      const [answer] = await Promise.allSettled([
        node === self
          ? owner.answer(self, request, { signal })
          : exchange.request(node, request, { timeoutMs }),
      ]);
      if (answer.status === 'fulfilled' && answer.value.type === 'done') return true;
      await waitUnless(signal, sleep(clock, RETRY_MS, signal));
    }
    return false;
  }
}
