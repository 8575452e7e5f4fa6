/**
 * What one node of a ring knows about removals, so that a removed node does not return by itself.
 *
 * A removal concerns a node on a disk, and not its name: the same name on a new, empty directory is a new
 * node, and may join. The ring's leader announces each removal to all nodes (ring/ring-leader.ts).
 *
 *  - The removed node records it in its directory, and never asks to join again.
 *  - The others keep the latest removals in memory, for a node that was down or cut off then. Whichever
 *    of them leads when it returns tells it, instead of admitting it.
 *
 * The roster does not hold them. A node drops its record if the ring lists its disk again
 * (ring/own-membership.ts).
 */
import type { NodeId } from '@ds/transport';
import { MAX_MEMBERS, memberInfo } from '../../configuration/configuration.ts';
import type { RaftDriver } from '../../driver/driver.ts';
import { type Markers, REMOVED_MARKER } from '../../node/markers.ts';
import { RaftNodeHandle } from '../../node/open-node.ts';
import type { Identity, IdentityRequest, Removal } from '../../peers/peer-protocol.ts';

const MAX_REMEMBERED = 4 * MAX_MEMBERS;

export class RemovedDisks {
  /** Whether this node's own disk has been removed. */
  includesOwn = false;
  /** Whether only the record of an earlier run says so. */
  #isFromEarlierRun: boolean;
  readonly #driver: RaftDriver;
  readonly #markers: Markers;
  /** Each is `<disk> <id>`, and the oldest comes first. */
  readonly #remembered = new Set<string>();

  constructor(node: RaftNodeHandle) {
    this.#driver = RaftNodeHandle.driverOf(node);
    this.#markers = RaftNodeHandle.markersOf(node);
    this.#isFromEarlierRun = this.#markers.has(REMOVED_MARKER);
    if (this.#isFromEarlierRun) this.#withdraw();
  }

  /**
   * Whether this node may have joined again since its recorded removal, because its log lists its disk.
   * So does the log of a node that never got the entry which removed it.
   */
  get mayHaveRejoined(): boolean {
    const { self, core, identity } = this.#driver;
    return this.#isFromEarlierRun && memberInfo(core.configuration, self).disk === identity.disk;
  }

  /** Drops the record of this node's own removal. */
  forgetOwn(): void {
    this.includesOwn = false;
    this.#isFromEarlierRun = false;
    this.#driver.founding.resume();
    this.#markers.set(REMOVED_MARKER, false).catch((error: unknown) => this.#driver.fail(error));
  }

  has(id: NodeId, disk: number): boolean {
    return this.#remembered.has(`${disk} ${id}`);
  }

  /** Idempotent. If the removal is this node's own, it resolves once that is durable. */
  async add({ id, disks }: Removal): Promise<void> {
    for (const disk of disks) this.#remembered.add(`${disk} ${id}`);
    for (const oldest of this.#remembered) {
      if (this.#remembered.size <= MAX_REMEMBERED) break;
      this.#remembered.delete(oldest);
    }

    const { self, identity } = this.#driver;
    if (id !== self || !disks.includes(identity.disk)) return;
    this.#isFromEarlierRun = false;
    this.#withdraw();
    await this.#markers.set(REMOVED_MARKER, true);
  }

  /** Answers a peer's request. */
  async identify({ removal }: IdentityRequest): Promise<Identity> {
    if (removal) await this.add(removal);
    const { core, identity } = this.#driver;
    const group = core.end.index > 0 ? core.configuration.group : 0;
    return { kind: 'identity', group, disk: identity.disk, isRemoved: this.includesOwn };
  }

  #withdraw(): void {
    this.includesOwn = true;
    this.#driver.founding.withdraw();
  }
}
