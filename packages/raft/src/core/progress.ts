/**
 * The leader's replication state and flow control for one follower.
 *
 * - `probe`: the match point is unknown; one append is in flight at a time.
 * - `replicate`: appends are pipelined, up to a window of messages and bytes.
 * - `snapshot`: the needed entries are compacted; no appends until a snapshot is installed.
 *
 * Invariants: `matchIndex < nextIndex`; `matchIndex` never decreases within a term; the window is
 * empty except in `replicate`.
 */
import type { NodeId } from '@ds/transport';
import type { DurableWatermark } from '../log/raft-log.ts';

export type ProgressState = 'probe' | 'replicate' | 'snapshot';

interface InFlight {
  readonly lastIndex: number;
  readonly bytes: number;
}

export class Progress {
  readonly peer: NodeId;
  /** Id of the disk that the acknowledgements refer to; 0 if not known yet. */
  readonly disk: number;
  state: ProgressState = 'probe';
  matchIndex = 0;
  nextIndex: number;
  /** A probe is in flight: wait for its response or the next heartbeat. */
  probeSent = false;
  /** When the last periodic heartbeat was sent, and the commit index that it is known to convey. */
  heartbeatSentMs: number = Number.NEGATIVE_INFINITY;
  heartbeatCommitIndex = 0;
  /** The watermarks in that heartbeat, if the leader's whole log was durable by then. */
  heartbeatWatermarks: readonly DurableWatermark[] | undefined;
  /** `matchIndex` when a periodic heartbeat was last due. */
  tickMatchIndex = 0;
  /** Until when the node's heartbeat replaces the group's; see quiescence.ts. */
  quiescentUntilMs: number = Number.NEGATIVE_INFINITY;
  /** Whether a quorum can do without this follower, and when its next append is then due. */
  isDeferred = false;
  deferredUntilMs: number = Number.NEGATIVE_INFINITY;
  /** The leader's `appendedBytes` when this follower was last sent the end of the log. */
  caughtUpAtBytes = 0;
  /** Entries for this follower are being read back from the log. */
  loading = false;
  /** Time of the follower's last response, on the core's clock. */
  lastContactMs: number;
  /** Whether the follower has responded in this term. */
  answered = false;
  /** The latest read round that the follower has confirmed. */
  round = 0;
  /** Whether a quorum has confirmed a read without it, since the last periodic heartbeat. */
  skipsReadRounds = false;
  /** In `snapshot`: index of the snapshot being sent. */
  snapshotIndex = 0;
  readonly #inFlight: InFlight[] = [];
  #inFlightBytes = 0;

  constructor(
    { peer, disk }: { readonly peer: NodeId; readonly disk: number },
    nextIndex: number,
    nowMs: number,
  ) {
    this.peer = peer;
    this.disk = disk;
    this.nextIndex = nextIndex;
    this.lastContactMs = nowMs;
  }

  get inFlight(): number {
    return this.#inFlight.length;
  }

  get inFlightBytes(): number {
    return this.#inFlightBytes;
  }

  /** Records a pipelined append that ends at `lastIndex`. */
  sent(lastIndex: number, bytes: number): void {
    this.nextIndex = lastIndex + 1;
    this.#inFlight.push({ lastIndex, bytes });
    this.#inFlightBytes += bytes;
  }

  /** Records an acknowledgement up to `index`. Returns whether `matchIndex` advanced. */
  matched(index: number): boolean {
    while (this.#inFlight.length > 0 && this.#inFlight[0]!.lastIndex <= index) {
      this.#inFlightBytes -= this.#inFlight[0]!.bytes;
      this.#inFlight.shift();
    }
    if (index <= this.matchIndex) return false;
    this.matchIndex = index;
    this.nextIndex = Math.max(this.nextIndex, index + 1);
    return true;
  }

  become(state: ProgressState, nextIndex: number): void {
    this.state = state;
    this.nextIndex = Math.max(nextIndex, this.matchIndex + 1);
    this.probeSent = false;
    this.deferredUntilMs = Number.NEGATIVE_INFINITY;
    this.#inFlight.length = 0;
    this.#inFlightBytes = 0;
  }
}
