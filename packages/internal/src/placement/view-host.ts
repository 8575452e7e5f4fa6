/**
 * Ties a mechanism that owns keys, such as a cache, to the node of a ring that supplies its view.
 *
 * A node that stops must give its keys away while their owner still answers. But a cache closes before
 * the ring that it uses, and cannot tell whether the whole node is stopping. So the owner's part of a
 * mechanism outlives the mechanism's `close`, and the ring stops it once the keys have moved.
 *
 * The tie is a property of the function that users pass as `view`, so they need no further option.
 */

/** The part of a mechanism that answers for this node's keys. */
export interface HostedOwner {
  /** The host has confirmed its view, which may be a new one. */
  onView(): void;
  /** The host has stopped. It calls nothing after this. */
  onStop(): void;
}

export interface ViewHost {
  /** The epoch of the first view that it has confirmed. No earlier process of this node saw a later one. */
  readonly firstEpoch: number | undefined;
  /** Returns the function that removes `owner` again, or undefined if the host has stopped. */
  add(owner: HostedOwner): (() => void) | undefined;
}

/** How long an owner outlives its mechanism's `close` without a request. It bounds their number. */
export const HOSTED_IDLE_MS = 60_000;

/** Shared by all copies of this code. */
const HOST = /* @__PURE__ */ Symbol.for('@ds/view host');

export function withViewHost<View extends object>(view: View, host: ViewHost): View {
  return Object.defineProperty(view, HOST, { value: host });
}

export function viewHostOf(view: unknown): ViewHost | undefined {
  return Object(view)[HOST];
}
