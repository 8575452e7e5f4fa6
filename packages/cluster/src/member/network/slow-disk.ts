/**
 * Remembers that this member has given up leadership because its disk was slow, so that the others
 * do not hand it straight back. Only leading shows whether the disk has recovered, so the member is
 * tried again, after a time that doubles with each failure. All its Raft groups share one record,
 * as they share the disk.
 */
import type { Clock } from '@ds/clock';
import { backoffMs } from '@ds/internal';
import type { RaftNode } from '@ds/raft';

const MIN_AVOIDED_MS = 30_000;
const MAX_AVOIDED_MS = 600_000;
/** A member that could lead for this long without a failure starts with a clean record. */
const RECOVERED_MS = 60_000;

export class SlowDisk {
  readonly #clock: Clock;
  #failures = 0;
  #avoidedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isAvoided(): boolean {
    return this.#clock.monotonic() < this.#avoidedUntilMs;
  }

  /** The subscription lasts as long as the node. */
  watch(node: RaftNode): void {
    let known = 0;
    node.onChange(({ slowDiskTransfers = 0 }) => {
      if (slowDiskTransfers > known) this.#noteFailure();
      known = slowDiskTransfers;
    });
  }

  #noteFailure(): void {
    const nowMs = this.#clock.monotonic();
    // The groups that hand over together count once.
    if (this.isAvoided) return;
    this.#failures = nowMs - this.#avoidedUntilMs < RECOVERED_MS ? this.#failures + 1 : 1;
    this.#avoidedUntilMs = nowMs + backoffMs(this.#failures - 1, MIN_AVOIDED_MS, MAX_AVOIDED_MS);
  }
}
