/**
 * Keeps a backup that was restored on several hosts from taking writes on more than one.
 *
 * Each restore founds a group of its own, with the same voters. No copy has a majority, until the
 * operator empties another host, which then joins whichever copy reaches it first. That may be a copy
 * that the operator will empty next, together with what it has acknowledged. Hence the rule:
 *
 *   A restored copy that has met a rival takes no members until that rival has been emptied.
 *
 * Only the last copy that remains can thus be elected. A meeting is stored, because a copy that forgot
 * it in a restart could be elected while its rival is down.
 *
 * A *rival* is a voter in any group but this copy's and the one that was backed up. So a restore on one
 * host serves as soon as it has a majority, also while old members run or are down. If the backup does
 * not name its group, only a copy that has never had a leader can be told from an old member.
 */
import type { NodeId } from '@ds/transport';
import type { Quarantine, RaftDriver } from '../driver/driver.ts';
import type { Hello, SenderIdentity } from '../driver/envelope.ts';
import { SEE_RUNBOOK } from '../errors.ts';
import { type Markers, ORIGIN_MARKER, RIVAL_MARKER } from './markers.ts';
import { isRestoredCopy } from './restored-directory.ts';

const ALERT = ' rival copies';

export class RivalCopies implements Quarantine {
  isActive = false;
  readonly #driver: RaftDriver;
  readonly #markers: Markers;
  readonly #voters: readonly NodeId[];
  /** The group that was backed up, or 0 if that is unknown. */
  readonly #originalGroup: number;
  /** The term of the log's last entry, which changes with the first leader. */
  readonly #restoredTerm: number;

  /** @param driver of a restored copy that has never had a leader */
  constructor(driver: RaftDriver, markers: Markers) {
    this.#driver = driver;
    this.#markers = markers;
    this.#voters = driver.core.configuration.voters;
    this.#originalGroup = markers.numberAfter(ORIGIN_MARKER) ?? 0;
    this.#restoredTerm = driver.core.end.term;
    this.#update();
  }

  observe(from: NodeId, hello: Hello, sender: SenderIdentity): void {
    const driver = this.#driver;
    if (!this.#voters.includes(from) || driver.core.end.term !== this.#restoredTerm) return;

    // A rival stays one until it is empty, even if it no longer looks like one after an election.
    const marker = this.#markerOf(from);
    const wasRival = this.#markers.has(marker);
    const isRival = !hello.isEmpty && (wasRival || this.#isRival(from, hello, sender));
    if (isRival === wasRival) return;

    this.#markers.set(marker, isRival).catch((error: unknown) => driver.fail(error));
    this.#update();
  }

  #isRival(from: NodeId, hello: Hello, { group }: SenderIdentity): boolean {
    if (group === this.#driver.core.configuration.group) return false;
    if (this.#originalGroup === 0) return isRestoredCopy(hello.configuration, from);
    return group !== this.#originalGroup;
  }

  /** An id may hold any character, so the name has its position among the voters. */
  #markerOf(id: NodeId): string {
    return `${RIVAL_MARKER}${this.#voters.indexOf(id)}`;
  }

  #update(): void {
    const rivals = this.#voters.filter((id) => this.#markers.has(this.#markerOf(id)));
    this.isActive = rivals.length > 0;

    const { alerts } = this.#driver;
    if (!this.isActive) {
      alerts.clear(ALERT);
      return;
    }
    const hosts = rivals.join(', ');
    alerts.raise(
      ALERT,
      `the restored copy in ${alerts.directory} has never had a leader, and takes no members, because a ` +
        `cluster was restored or founded on ${hosts} too. ${SEE_RUNBOOK.chooseGroup}`,
    );
  }
}
