/**
 * Leader lease for reads without a round trip (thesis 6.4.1). After a message from its leader, a
 * follower grants no other vote for one election timeout. So once a quorum acknowledges a
 * heartbeat, no other leader can commit for that long after the heartbeat was sent.
 *
 * Assumptions: each clock's rate is within `maxClockDrift`, and a restarted member waits one
 * election timeout before voting. Synchronized clocks, fast messages and the absence of process
 * pauses are not assumed. The monotonic clock stops while the host is suspended, so the driver
 * reports a possible suspend, which voids the lease. A leader that has sent `timeout-now` has no
 * lease for the rest of its term, because that candidate does not wait.
 *
 * Invariant: `#sinceMs` is the send time of the latest round that a quorum has confirmed.
 * Cost: one small record per heartbeat in flight.
 */

interface SentRound {
  readonly round: number;
  readonly sentMs: number;
}

/** Maximum unconfirmed heartbeat rounds that are tracked. */
const MAX_ROUNDS = 256;

export class Lease {
  #sent: SentRound[] = [];
  #sinceMs = Number.NEGATIVE_INFINITY;
  #handedOver = false;

  /** When the latest confirmed round was sent. */
  get sinceMs(): number {
    return this.#sinceMs;
  }

  /** Whether `timeout-now` was sent in this term. */
  get isTransferring(): boolean {
    return this.#handedOver;
  }

  sent(round: number, sentMs: number): void {
    if (this.#sent.length === MAX_ROUNDS) this.#sent.shift();
    this.#sent.push({ round, sentMs });
  }

  /** Records that a quorum has acknowledged all rounds up to `round`. */
  confirmed(round: number): void {
    let count = 0;
    while (count < this.#sent.length && this.#sent[count]!.round <= round) {
      // A follower's timeout started when the heartbeat arrived, at the earliest when it was sent.
      this.#sinceMs = this.#sent[count]!.sentMs;
      count += 1;
    }
    if (count > 0) this.#sent.splice(0, count);
  }

  revokeForTransfer(): void {
    this.#handedOver = true;
  }

  /** Voids the lease and the recorded send times, because the clock may have stopped since. */
  suspend(): void {
    this.#sent = [];
    this.#sinceMs = Number.NEGATIVE_INFINITY;
  }

  /** Resets all state when leadership begins or ends. */
  reset(): void {
    this.suspend();
    this.#handedOver = false;
  }
}
