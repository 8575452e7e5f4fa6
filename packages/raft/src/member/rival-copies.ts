/**
 * Keeps a backup that was restored on several hosts from taking writes on more than one.
 *
 * Each restore founds a group of its own, with the same voters. No copy has a majority, until the
 * operator empties another host, which then joins whichever copy reaches it first. That may be a copy
 * that the operator will empty next, together with what it has acknowledged. Hence the rule:
 *
 *   A restored copy that has met another takes no members until that one has been emptied.
 *
 * Only the last copy that remains can thus be elected. A meeting is stored, because a copy that forgot
 * it in a restart could be elected while its rival is down.
 *
 * A member of the group that was backed up is no rival, and nor is a host that is down. So a restore on
 * one host serves as soon as it has a majority.
 */
import type { NodeId } from '@ds/transport';
import type { Quarantine, RaftDriver } from '../driver/driver.ts';
import type { Hello, SenderIdentity } from '../driver/envelope.ts';
import { RESTORE_PROCEDURE } from '../errors.ts';
import type { Markers } from './markers.ts';
import { isRestoredCopy } from './restored-directory.ts';

const ALERT = ' rival copies';

export class RivalCopies implements Quarantine {
  isActive = false;
  readonly #driver: RaftDriver;
  readonly #markers: Markers;
  readonly #voters: readonly NodeId[];

  /** Does nothing unless the node is a restored copy that has never been elected. */
  static watch(driver: RaftDriver, markers: Markers): void {
    if (isUnusedCopy(driver)) driver.quarantine = new RivalCopies(driver, markers);
  }

  private constructor(driver: RaftDriver, markers: Markers) {
    this.#driver = driver;
    this.#markers = markers;
    this.#voters = driver.core.configuration.voters;
    this.#update();
  }

  observe(from: NodeId, hello: Hello, sender: SenderIdentity): void {
    const driver = this.#driver;
    if (!this.#voters.includes(from) || !isUnusedCopy(driver)) return;

    const isForeign = sender.group !== driver.core.configuration.group;
    const isRival = !hello.isEmpty && isForeign && isRestoredCopy(hello.configuration, from);
    // A rival that has been elected meanwhile no longer looks restored, but stays one.
    const marker = this.#markerOf(from);
    const hasChanged = this.#markers.has(marker) ? hello.isEmpty : isRival;
    if (!hasChanged) return;

    this.#markers.set(marker, isRival).catch((error: unknown) => driver.fail(error));
    this.#update();
  }

  /** An id may hold any character, so the name has its position among the voters. */
  #markerOf(id: NodeId): string {
    return `rival-copy-${this.#voters.indexOf(id)}`;
  }

  #update(): void {
    const rivals = this.#voters.filter((id) => this.#markers.has(this.#markerOf(id)));
    this.isActive = rivals.length > 0;

    const { alerts, self } = this.#driver;
    if (this.isActive) alerts.raise(ALERT, rivalsMessage(self, rivals.join(', ')));
    else alerts.clear(ALERT);
  }
}

/** An elected copy has appended an entry, and may have acknowledged writes. */
function isUnusedCopy({ core, self }: RaftDriver): boolean {
  return isRestoredCopy(core.configuration, self) && core.end.index === core.baseIndex;
}

function rivalsMessage(self: NodeId, rivals: string): string {
  return (
    `a backup was restored on ${rivals} too, so the copy on '${self}' takes no members until those ` +
    `have started with empty directories. Keep one copy, which must be the one with a leader if there ` +
    `is one. If a host is permanently lost, empty the directory of '${self}' and restore it again. ` +
    RESTORE_PROCEDURE
  );
}
