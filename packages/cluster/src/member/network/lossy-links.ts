/**
 * Detects that this member's own links lose messages, as with a faulty network card. Such a leader
 * gets enough heartbeats through to prevent an election, while most commits wait for retransmissions.
 *
 * A link is lossy if it keeps alternating between answered pings and missed ones. A ping is missed
 * if it has no answer by the next one, so the delays of TCP's retransmissions count too. An outage,
 * a paused member and a link that is always slow each make one long gap, and so do not count.
 *
 * One lossy link could be the fault of either end. A member blames itself only if its other links
 * would not give it a majority.
 */
import type { Clock } from '@ds/clock';
import { FailingPeers } from '@ds/internal';

interface Link {
  /** Whether the latest round of pings has been answered so far, and the one before it. */
  isAnswered: boolean;
  wasAnswered: boolean;
  /** When the latest gaps ended. */
  gapsMs: readonly number[];
}

/** With two pings a second, this many gaps are likely from a loss of about 5% in each direction. */
const MAX_GAPS = 3;
const WINDOW_MS = 20_000;

export class LossyLinks {
  readonly #self: string;
  readonly #clock: Clock;
  readonly #failing: FailingPeers;
  #links = new Map<string, Link>();
  #roundMs = Number.NEGATIVE_INFINITY;
  /** For how many rounds in a row this member has been avoided as a leader. */
  rounds = 0;

  constructor(self: string, clock: Clock) {
    this.#self = self;
    this.#clock = clock;
    // The links are measured all the time, so the wait only has to prevent flapping.
    this.#failing = new FailingPeers(clock, { minAvoidedMs: 10_000, maxAvoidedMs: 60_000 });
  }

  /** A pong has arrived over the path that is in use. */
  answered(member: string, sentMs: number): void {
    const link = this.#links.get(member);
    if (link !== undefined && sentMs >= this.#roundMs) link.isAnswered = true;
  }

  /**
   * Call it before each round of pings.
   * @param isLate whether this member was stalled, and so may have yet to read the answers
   */
  nextRound(voters: readonly string[], isLate: boolean): void {
    const nowMs = this.#clock.monotonic();
    const links = new Map<string, Link>();
    let [lossy, sound] = [0, 0];
    for (const voter of voters) {
      if (voter === this.#self) continue;
      const link = this.#links.get(voter) ?? { isAnswered: true, wasAnswered: true, gapsMs: [] };
      const isAnswered = isLate ? link.wasAnswered : link.isAnswered;
      const gapsMs = link.gapsMs.filter((endMs) => nowMs - endMs < WINDOW_MS);
      if (isAnswered && !link.wasAnswered) gapsMs.push(nowMs);
      if (gapsMs.length >= MAX_GAPS) lossy += 1;
      else if (isAnswered || link.wasAnswered) sound += 1;
      links.set(voter, { isAnswered: false, wasAnswered: isAnswered, gapsMs });
    }
    this.#links = links;
    this.#roundMs = nowMs;
    if (lossy > 0 && 2 * (sound + 1) <= voters.length) this.#failing.failed(this.#self);
    this.rounds = this.#failing.isAvoided(this.#self) ? this.rounds + 1 : 0;
  }
}
