/**
 * What a client has been told about the leader through `setLeader`, and when it returns to that
 * leader after a failover. A proxy gives no leader hints, so without a return one lost response would
 * add a permanent hop.
 *
 *     unknown --name--> following --failed--> detour --probe answered--> following
 *                           |                    |
 *                           '--deny--> denied <--'          `name` leaves every state
 *
 * Invariant: it only chooses the first server to ask. No guarantee depends on it.
 */
import type { Clock } from '@ds/clock';
import { FailingPeers } from '@ds/internal';
import type { NodeId } from '@ds/transport';

type LeaderState =
  /** No leader has been named. Proposals follow the members' hints. */
  | { readonly name: 'unknown' }
  /** Proposals go to the leader. */
  | { readonly name: 'following'; readonly leader: NodeId }
  /** An attempt at the leader has failed. Proposals go through another server, and probes to it. */
  | { readonly name: 'detour'; readonly leader: NodeId; probeDueMs: number }
  /** The named server says that it does not lead. Proposals follow hints until one is named again. */
  | { readonly name: 'denied'; readonly leader: NodeId };

const PROBE_INTERVAL_MS = 1_000;
/** The longest that a client avoids a leader that answers probes but fails proposals. */
const MAX_AVOIDED_MS = 30_000;

export class LeaderTracker {
  readonly #clock: Clock;
  /** A probe does not show that the leader can commit, so only a commit clears its failures. */
  readonly #failing: FailingPeers;
  #state: LeaderState = { name: 'unknown' };

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#failing = new FailingPeers(clock, {
      minAvoidedMs: PROBE_INTERVAL_MS,
      maxAvoidedMs: MAX_AVOIDED_MS,
    });
  }

  /** Follows `leader`. Returns the server that was named before, even if it has denied it. */
  name(leader: NodeId): NodeId | undefined {
    const previous = this.#state.name === 'unknown' ? undefined : this.#state.leader;
    if (previous !== undefined && previous !== leader) this.#failing.recovered(previous);
    this.#state = { name: 'following', leader };
    return previous;
  }

  /** `server` has answered that it does not lead. */
  deny(server: NodeId): void {
    if (this.#isLeader(server)) this.#state = { name: 'denied', leader: server };
  }

  /** An attempt at `server` has had no clear outcome, and the client fails over from it. */
  failed(server: NodeId): void {
    if (this.#isLeader(server)) this.#failing.failed(server);
  }

  committed(server: NodeId): void {
    this.#failing.recovered(server);
  }

  /**
   * Call it when a call has ended, with the server that gets the next proposal. Returns the leader
   * if it should be probed now.
   */
  dueProbe(current: NodeId): NodeId | undefined {
    let state = this.#state;
    if (state.name === 'unknown' || state.name === 'denied') return undefined;
    const { leader } = state;
    if (leader === current) {
      if (state.name === 'detour') this.#state = { name: 'following', leader };
      return undefined;
    }
    const nowMs = this.#clock.monotonic();
    if (state.name === 'following') {
      this.#state = state = { name: 'detour', leader, probeDueMs: nowMs };
    }
    if (nowMs < state.probeDueMs || this.#failing.isAvoided(leader)) return undefined;
    state.probeDueMs = nowMs + PROBE_INTERVAL_MS;
    return leader;
  }

  /** `server` has answered a probe. Returns whether proposals should return to it. */
  probeAnswered(server: NodeId): boolean {
    if (!this.#isLeader(server)) return false;
    this.#state = { name: 'following', leader: server };
    return true;
  }

  #isLeader(server: NodeId): boolean {
    const state = this.#state;
    return (state.name === 'following' || state.name === 'detour') && state.leader === server;
  }
}
