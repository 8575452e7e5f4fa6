/**
 * The consistent-hash ring of live members, for caches and rate limits partitioned across them.
 *
 * Members that disagree about a key's owner could both grant a resource that only one may. So the
 * ring is exposed only if a linearizable read confirmed it within the last second. Uncommitted
 * membership changes are ignored, because they may be rolled back.
 *
 * A member that is down owns no keys; otherwise its keys could be neither invalidated nor decided
 * until it returned. The leader writes the list of silent members to the replicated state, so that
 * all members agree on it. A false suspicion is safe: the excluded member either sees its exclusion
 * or has no ring.
 *
 * Invariant: a ring is a function of the log up to the index that is its epoch.
 *
 * Cost: from first use, one read every `REFRESH_MS`, and one write when a member fails or returns.
 */
import { type Clock, sleep } from '@ds/clock';
import { HashRing } from '@ds/hashring';
import type { RaftNode } from '@ds/raft';
import { type CoordinationMachine, encodeCommand } from '@ds/raft/coordination';
import { DOWN_MEMBERS_KEY, decodeValue, encodeValue } from '../keys/values.ts';

export interface CurrentRingOptions {
  readonly node: Pick<RaftNode, 'readIndex' | 'status' | 'propose' | 'self'>;
  readonly machine: Pick<CoordinationMachine, 'lookup' | 'appliedIndex'>;
  readonly clock: Clock;
}

/** Maximum staleness of a ring: the default `viewLagMs` of `ClusterCache`. */
const MAX_AGE_MS = 1_000;
const REFRESH_MS = 300;
/** How long a member must stay down, or up, before keys move. Rebalancing is expensive. */
const DEBOUNCE_MS = 3_000;

export class CurrentRing {
  readonly #options: CurrentRingOptions;
  readonly #closed = new AbortController();
  #ring: HashRing | undefined;
  /**
   * Start of the read that confirmed the ring, on both clocks: the monotonic one stops in a
   * suspend.
   */
  #confirmedMs = { monotonic: 0, wall: 0 };
  /** On the leader: since when each member's liveness has differed from the published list. */
  readonly #changedMs = new Map<string, number>();

  constructor(options: CurrentRingOptions) {
    this.#options = options;
    void this.#refresh();
  }

  /** Undefined unless the ring was confirmed recently. */
  get current(): HashRing | undefined {
    return this.leftMs >= 0 ? this.#ring : undefined;
  }

  /** How long `current` stays valid without another confirmation. */
  get leftMs(): number {
    const { monotonic, wall } = this.#confirmedMs;
    const { clock } = this.#options;
    const ageMs = Math.max(clock.monotonic() - monotonic, clock.now() - wall);
    return MAX_AGE_MS - ageMs;
  }

  close(): void {
    this.#closed.abort();
  }

  async #refresh(): Promise<void> {
    const { node, clock } = this.#options;
    const { signal } = this.#closed;
    while (!signal.aborted) {
      const sinceMs = { monotonic: clock.monotonic(), wall: clock.now() };
      // Failures, such as a proposal by a deposed leader, are retried in the next round.
      await node
        .readIndex({ signal })
        .then(() => {
          this.#confirm(sinceMs);
          return this.#publishDownMembers(signal);
        })
        .catch(() => {});
      await sleep(clock, REFRESH_MS, signal).catch(() => {});
    }
  }

  #confirm(sinceMs: { readonly monotonic: number; readonly wall: number }): void {
    const { node, machine } = this.#options;
    const { configuration, configurationIndex } = node.status();
    // The list of down members must be at least as recent as the configuration.
    if (configurationIndex > machine.appliedIndex) return;
    const { down, version } = this.#readDownMembers();
    const epoch = Math.max(configurationIndex, version);
    if (epoch !== this.#ring?.epoch) {
      const voters = [...configuration.voters];
      const there = voters.filter((voter) => !down.includes(voter));
      this.#ring = new HashRing({ epoch, nodes: there.length > 0 ? there : voters });
    }
    this.#confirmedMs = sinceMs;
  }

  #readDownMembers(): { readonly down: readonly unknown[]; readonly version: number } {
    const record = this.#options.machine.lookup(DOWN_MEMBERS_KEY);
    if (record === undefined) return { down: [], version: 0 };
    const { value, version } = record;
    const down = decodeValue(value);
    // Any client with a token can overwrite this key with an arbitrary value.
    return { down: Array.isArray(down) ? down : [], version };
  }

  /** On the leader, publishes the list of down members when it changes. */
  async #publishDownMembers(signal: AbortSignal): Promise<void> {
    const { node, clock } = this.#options;
    const { role, configuration, peers } = node.status();
    if (role !== 'leader') {
      this.#changedMs.clear();
      return;
    }
    const { down, version } = this.#readDownMembers();
    const nowMs = clock.monotonic();
    const silent = [...configuration.voters].filter((voter) => {
      const isSilent = voter !== node.self && !peers[voter]?.active;
      const wasSilent = down.includes(voter);
      if (isSilent === wasSilent) this.#changedMs.delete(voter);
      else if (!this.#changedMs.has(voter)) this.#changedMs.set(voter, nowMs);
      const isSure = nowMs - (this.#changedMs.get(voter) ?? nowMs) >= DEBOUNCE_MS;
      return isSure ? isSilent : wasSilent;
    });
    if (silent.join() === down.join()) return;
    const value = encodeValue(silent);
    await node.propose(
      encodeCommand({ kind: 'put', key: DOWN_MEMBERS_KEY, value, ifVersion: version }),
      {
        signal,
      },
    );
  }
}
