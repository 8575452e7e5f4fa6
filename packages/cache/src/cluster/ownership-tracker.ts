/**
 * Since when this node has owned a key without a break.
 *
 * Views reach the nodes one after another: for up to `viewLagMs` some may still go by an older one.
 * So whoever becomes the owner of a key lets that time pass before it hands out anything, or it
 * could hand out what the former owner was told to forget. Before it confirms that a value is gone,
 * it also lets every lease run out that the former owner may have granted.
 *
 * An owner that remains the owner from one view to the next goes on without a pause. If epochs
 * between the two are left out, this node may have missed a view with another owner, which has
 * handed out values that this node knows nothing of. Then it begins anew, as does a node that has
 * not looked often enough.
 *
 * Invariant: while {@link Tenure.of} returns a start for a key, no other node has confirmed an
 * invalidation of that key since then.
 */
import type { NodeId } from '@ds/transport';
import type { Instant } from '../lease.ts';
import type { ClusterView } from './view.ts';

/** The beginning of an ownership, by the monotonic clock. */
export interface Start {
  readonly epoch: number;
  readonly atMs: number;
}

interface Seen extends Start {
  readonly view: ClusterView;
  /** No view between this one and the one before can have had an effect. */
  readonly followsOn: boolean;
}

/** What was kept through more views than this, and not asked for, begins anew. */
const MAX_VIEWS = 16;
const NEVER: Instant = { monotonicMs: Number.NEGATIVE_INFINITY, wallMs: Number.NEGATIVE_INFINITY };

export interface TenureOptions {
  readonly self: NodeId;
  readonly viewLagMs: number;
  /** Looks that are at most this far apart miss nothing. */
  readonly maxGapMs: number;
}

export class Tenure {
  readonly #options: TenureOptions;
  #seen: readonly Seen[] = [];
  #lookedAt = NEVER;
  /** Before this, the view at hand may be one that the others have left behind. */
  #trustedFromMs = 0;
  #isTrusted = false;

  constructor(options: TenureOptions) {
    this.#options = options;
  }

  /** The newest view; undefined while this node cannot know who the owners are. */
  get view(): ClusterView | undefined {
    return this.#isTrusted ? this.#seen.at(-1)?.view : undefined;
  }

  /** When the newest view came, for what concerns all keys. */
  get latest(): Start | undefined {
    return this.#isTrusted ? this.#seen.at(-1) : undefined;
  }

  /** Takes note of the view at hand. Returns whether it is another one. */
  look(view: ClusterView | undefined, now: Instant): boolean {
    const { viewLagMs, maxGapMs } = this.#options;
    const last = this.#seen.at(-1);
    // One that is older than the last was read from a copy that lags behind.
    if (view === undefined || (last !== undefined && view.epoch < last.epoch)) {
      this.#isTrusted = false;
      return false;
    }
    const { monotonicMs, wallMs } = now;
    // The monotonic clock stands still while a machine sleeps.
    const sinceMs = Math.max(
      monotonicMs - this.#lookedAt.monotonicMs,
      wallMs - this.#lookedAt.wallMs,
    );
    const followsOn = sinceMs <= maxGapMs;
    if (!followsOn) this.#trustedFromMs = monotonicMs + viewLagMs;
    this.#lookedAt = now;
    this.#isTrusted = monotonicMs >= this.#trustedFromMs;
    if (view.epoch === last?.epoch) return false;
    const isNext = view.epoch - 1 === last?.epoch;
    const seen: Seen = {
      view,
      epoch: view.epoch,
      atMs: monotonicMs,
      followsOn: followsOn && isNext,
    };
    this.#seen = [...this.#seen.slice(1 - MAX_VIEWS), seen];
    return true;
  }

  /** Since when this node has owned `key`; undefined when it does not. */
  of(key: string): Start | undefined {
    let start: Seen | undefined;
    for (let i = this.#seen.length - 1; this.#isTrusted && i >= 0; i -= 1) {
      const seen = this.#seen[i]!;
      if (seen.view.ownerOf(key).node !== this.#options.self) break;
      start = seen;
      if (!seen.followsOn) break;
    }
    return start;
  }
}
