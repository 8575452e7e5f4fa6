/**
 * Pulls the counts that this node should have under one view, as their owner or as their successor, and
 * ends its wait as a new owner once the previous owners have released their keys.
 *
 * It pulls from all nodes of this view and of the one before it, because after a crash or a restart any
 * of them may have a key's latest count. It pulls again from a node that reconnects, whose pushes may
 * have been lost. handover.ts has the responder's steps.
 *
 * If a node of the previous view is dead or cut off, the wait lasts for `leaseMs`. It also lasts while
 * pages keep arriving, because a decision would otherwise give its key a full bucket.
 */
import { sleep } from '@ds/clock';
import { waitUnless } from '@ds/internal';
import type { Handover, LocalLimiters } from './handover.ts';
import type { Cursor, HandoverResponse, Pull } from './handover-messages.ts';
import { type LimiterView, nodesOf } from './owners.ts';
import type { Ownership } from './ownership.ts';

export interface TakeoverOptions {
  readonly self: string;
  readonly ownership: Ownership;
  /** Undefined for all names. */
  readonly name: string | undefined;
  readonly view: LimiterView;
  /** The view directly before, if it is known. */
  readonly previous: LimiterView | undefined;
  readonly handover: Handover;
  readonly limiters: Pick<LocalLimiters, 'merge'>;
}

const RETRY_MS = 50;
const START: Cursor = [0, 0];

export class Takeover {
  readonly #options: TakeoverOptions;
  /** The nodes to pull from. None if this node is not in the view, and so should have no counts. */
  readonly #sources: ReadonlySet<string>;
  /** The nodes of the previous view that have not released it yet. */
  readonly #awaited: Set<string>;

  constructor(options: TakeoverOptions) {
    const { self, view, previous } = options;
    this.#options = options;
    this.#awaited = new Set(nodesOf(previous));
    const isInView = nodesOf(view).includes(self);
    this.#sources = new Set(isInView ? [...nodesOf(view), ...this.#awaited] : []);
    for (const node of this.#sources) this.pullFrom(node);
  }

  pullFrom(node: string): void {
    const { self, ownership } = this.#options;
    const isAwaited = this.#awaited.has(node);
    if (!this.#sources.has(node) || (node === self && !isAwaited)) return;

    const ended = isAwaited ? ownership.server.expectRelease() : undefined;
    void this.#pull(node, isAwaited).finally(ended);
  }

  async #pull(node: string, isAwaited: boolean): Promise<void> {
    const { ownership, name, view, previous, limiters } = this.#options;
    const { clock, server, leaseMs, detached } = ownership;
    const scope = {
      epoch: view.epoch,
      ...(name !== undefined && { name }),
      ...(isAwaited && { previous: previous!.epoch }),
    };

    // A node that has no limiter never answers.
    let endMs = clock.monotonic() + 2 * leaseMs;
    let from = START;
    while (!detached.aborted && clock.monotonic() < endMs) {
      const response = await this.#request(node, { type: 'pull', ...scope, from });
      if (response === 'disconnected' || detached.aborted) return;
      if (response?.type !== 'page' && response?.type !== 'last') {
        await waitUnless(detached, sleep(clock, RETRY_MS, detached));
        continue;
      }

      limiters.merge(response.copies);
      if (response.type === 'last') {
        if (response.isReleased) this.#releasedBy(node);
        return;
      }
      from = response.next;
      endMs = clock.monotonic() + 2 * leaseMs;
      server.postpone(view.epoch, clock.monotonic());
    }
  }

  /** Resolves with undefined if the request is worth repeating. */
  async #request(node: string, pull: Pull): Promise<HandoverResponse | 'disconnected' | undefined> {
    const { self, handover, ownership } = this.#options;
    if (node === self) return handover.answer(self, pull);
    try {
      return await handover.exchange.request(node, pull, { timeoutMs: ownership.leaseMs / 2 });
    } catch (error) {
      // After a reconnection, another pull begins.
      const isTransient = ['REQUEST_TIMED_OUT', 'REQUEST_SATURATED'].includes(Object(error).code);
      return isTransient ? undefined : 'disconnected';
    }
  }

  #releasedBy(node: string): void {
    const { ownership, view } = this.#options;
    if (!this.#awaited.delete(node) || this.#awaited.size > 0) return;
    ownership.server.open(view.epoch, ownership.clock.monotonic());
  }
}
