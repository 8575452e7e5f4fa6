/**
 * Remembers that this member has given up leadership because its disk was slow, so that the others
 * do not hand it straight back. Only leading shows whether the disk has recovered, so the member is
 * tried again, after a time that doubles with each failure. All its Raft groups share one record,
 * as they share the disk.
 */
import type { Clock } from '@ds/clock';
import { FailingPeers } from '@ds/internal';
import type { RaftNode } from '@ds/raft';

const MIN_AVOIDED_MS = 30_000;
const MAX_AVOIDED_MS = 600_000;
/** A member that could lead for this long without a failure starts with a clean record. */
const RECOVERED_MS = 60_000;

export class SlowDisk {
  readonly #self: string;
  readonly #failing: FailingPeers;

  constructor(self: string, clock: Clock) {
    this.#self = self;
    this.#failing = new FailingPeers(clock, {
      minAvoidedMs: MIN_AVOIDED_MS,
      maxAvoidedMs: MAX_AVOIDED_MS,
      forgetAfterMs: RECOVERED_MS,
    });
  }

  get isAvoided(): boolean {
    return this.#failing.isAvoided(this.#self);
  }

  /** The subscription lasts as long as the node. */
  watch(node: RaftNode): void {
    let known = 0;
    node.onChange(({ slowDiskTransfers = 0 }) => {
      if (slowDiskTransfers > known) this.#failing.failed(this.#self);
      known = slowDiskTransfers;
    });
  }
}
