/**
 * Detects nodes that keep using different views, as after a rolling restart with an edited ring. A key
 * then has two owners, which each grant what only one may, and no call fails.
 *
 * Each request names the epoch of its sender's view. Epochs also differ for a moment whenever a view
 * changes, so a peer is reported only if the same two epochs still differ after a grace period.
 *
 * Cost: O(1) per request, and one record per peer that has disagreed with the current view.
 */

export interface ViewDisagreementsOptions {
  readonly clock: { monotonic(): number };
  /** Longer than a new view takes to reach all nodes, and than a request is repeated. */
  readonly graceMs: number;
  /** What can go wrong, such as "stale values may be served". */
  readonly consequence: string;
  readonly onProblem: (problem: string) => void;
}

interface Disagreement {
  readonly theirEpoch: number;
  /** `Infinity` once it has been reported. */
  dueMs: number;
}

const MAX_PEERS = 4_096;

export class ViewDisagreements {
  readonly #options: ViewDisagreementsOptions;
  readonly #byPeer = new Map<string, Disagreement>();
  /** The epoch that the peers in `#byPeer` have disagreed with. */
  #ownEpoch: number | undefined;

  constructor(options: ViewDisagreementsOptions) {
    this.#options = options;
  }

  /**
   * Call it for a request that `peer` has sent to this node as a key's owner.
   * @param isOwner whether this node's view agrees with that
   */
  check(peer: string, theirEpoch: number, ownEpoch: number, isOwner: boolean): void {
    // At each change of the view some clients lag for a moment, and their names must not pile up.
    if (ownEpoch !== this.#ownEpoch) this.#byPeer.clear();
    this.#ownEpoch = ownEpoch;
    if (theirEpoch === ownEpoch && isOwner) return;

    const { clock, graceMs, consequence, onProblem } = this.#options;
    const nowMs = clock.monotonic();
    let known = this.#byPeer.get(peer);
    if (known?.theirEpoch !== theirEpoch) {
      if (known === undefined && this.#byPeer.size >= MAX_PEERS) return;
      // Two views with one epoch never converge.
      known = { theirEpoch, dueMs: theirEpoch === ownEpoch ? nowMs : nowMs + graceMs };
      this.#byPeer.set(peer, known);
    }
    if (nowMs < known.dueMs) return;
    known.dueMs = Number.POSITIVE_INFINITY;
    const cause =
      theirEpoch === ownEpoch
        ? `'${peer}' and this node have different views with the same epoch ${ownEpoch}`
        : `'${peer}' still has the view of epoch ${theirEpoch}, and this node that of epoch ${ownEpoch}`;
    onProblem(
      `${cause}, so a key may have two owners and ${consequence}. Give all nodes the same ring; to ` +
        'change it while they run, use openRing of @ds/raft/ring',
    );
  }
}
