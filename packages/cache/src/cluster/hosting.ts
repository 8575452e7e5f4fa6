/**
 * Decides when a closed cache stops answering for this node's keys.
 *
 * On a node of a ring, that is when the ring has handed the keys over; see `ViewHost`. It is sooner if
 * no request arrives any more, or if another cache takes its name. Without a ring, it is at the close.
 */
import type { Clock } from '@ds/clock';
import { HOSTED_IDLE_MS, sharedByCopies, type ViewHost } from '@ds/internal';

export interface HostingOptions {
  readonly transport: object;
  readonly name: string;
  readonly clock: Clock;
  readonly host: ViewHost | undefined;
  readonly onView: () => void;
  /** Called once, to close the owner's side. */
  readonly stop: () => void;
}

/** For each transport on which a cache was closed, how to stop those that still answer, by name. */
function closedCaches(): WeakMap<object, Map<string, () => void>> {
  return sharedByCopies('cache/closed', () => new WeakMap());
}

export class Hosting {
  readonly #options: HostingOptions;
  /** Undefined without a running host. */
  #leaveHost: (() => void) | undefined;
  /** Defined from the close until the stop. */
  #idleAtMs: number | undefined;

  /** Frees the name's channel. Returns whether this process may have had a cache of that name before. */
  static stopPredecessor(transport: object, name: string): boolean {
    const closed = closedCaches().get(transport);
    closed?.get(name)?.();
    return closed !== undefined;
  }

  constructor(options: HostingOptions) {
    this.#options = options;
    const onStop = (): void => {
      this.#leaveHost = undefined;
      if (this.#idleAtMs !== undefined) this.#stop();
    };
    this.#leaveHost = options.host?.add({ onView: options.onView, onStop });
  }

  /** Call it once, when the user closes the cache. */
  close(): void {
    const { transport, name, clock } = this.#options;
    const closed = closedCaches().getOrInsertComputed(transport, () => new Map());
    closed.set(name, () => this.#stop());
    this.#idleAtMs = clock.monotonic() + HOSTED_IDLE_MS;
    if (this.#leaveHost === undefined) this.#stop();
  }

  noteRequest(): void {
    if (this.#idleAtMs === undefined) return;
    this.#idleAtMs = this.#options.clock.monotonic() + HOSTED_IDLE_MS;
  }

  /** Call it periodically. Returns whether it has stopped. */
  stopIfIdle(): boolean {
    const isIdle =
      this.#idleAtMs !== undefined && this.#options.clock.monotonic() >= this.#idleAtMs;
    if (isIdle) this.#stop();
    return isIdle;
  }

  #stop(): void {
    const { transport, name, stop } = this.#options;
    this.#idleAtMs = undefined;
    this.#leaveHost?.();
    closedCaches().get(transport)!.delete(name);
    stop();
  }
}
