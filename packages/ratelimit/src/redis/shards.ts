/**
 * Tracks outages for each shard of a Redis Cluster, so that a primary which fails takes only its own
 * keys with it. Any other deployment is one shard.
 *
 * A shard is known by the address of its primary, in the client's own map of the slots. So a replica
 * that takes over starts without an outage, as soon as the client has learned of it.
 */
import { hashSlot } from '@ds/internal/hash-slot';
import type { TimeoutGuard } from '../timeout-guard.ts';

/** The nodes of a slot: their addresses in ioredis, and an object in node-redis. */
type SlotNodes = readonly string[] | { readonly master: { readonly address: string } };

/** Of each pair of fields, the first belongs to ioredis, and the second to node-redis. */
interface ClusterClient {
  readonly isCluster?: unknown;
  readonly getSlotMaster?: unknown;

  readonly options?: { readonly keyPrefix?: unknown };
  readonly _keyPrefix?: unknown;

  readonly slots?: readonly (SlotNodes | undefined)[];
}

interface Shard {
  readonly guard: TimeoutGuard;
  /** The slot of its latest call, which shows whether the primary has been replaced. */
  slot: number;
}

export class Shards {
  /** Whether the client says that it is a cluster's. A proxy may hide a cluster. */
  readonly isCluster: boolean;
  readonly #client: ClusterClient;
  readonly #keyPrefix: string;
  readonly #createGuard: () => TimeoutGuard;
  /** The slots whose primary the client does not know count as a shard without an address. */
  readonly #byAddress = new Map<string | undefined, Shard>();
  /** Of a deployment that is no cluster. */
  readonly #onlyGuard: TimeoutGuard | undefined;

  constructor(client: object, createGuard: () => TimeoutGuard) {
    const cluster: ClusterClient = client;
    this.isCluster = cluster.isCluster === true || 'getSlotMaster' in cluster;
    this.#client = cluster;
    this.#keyPrefix = String(cluster.options?.keyPrefix ?? cluster._keyPrefix ?? '');
    this.#createGuard = createGuard;
    this.#onlyGuard = this.isCluster ? undefined : createGuard();
  }

  guardOf(key: string): TimeoutGuard {
    return this.#onlyGuard ?? this.#guardOfSlot(hashSlot(this.#keyPrefix + key));
  }

  /** The outage of any current shard. */
  get outage(): { readonly cause: unknown } | undefined {
    if (this.#onlyGuard) return this.#onlyGuard.outage;
    this.#forgetReplaced();
    return this.#byAddress.values().find(({ guard }) => guard.isUnavailable)?.guard.outage;
  }

  #guardOfSlot(slot: number): TimeoutGuard {
    const address = this.#addressOf(slot);
    let shard = this.#byAddress.get(address);
    if (shard === undefined) {
      this.#forgetReplaced();
      shard = { guard: this.#createGuard(), slot };
      this.#byAddress.set(address, shard);
    }
    shard.slot = slot;
    return shard.guard;
  }

  /** A replaced primary gets no more calls, so nothing would end its outage. */
  #forgetReplaced(): void {
    for (const [address, { slot }] of this.#byAddress) {
      if (this.#addressOf(slot) !== address) this.#byAddress.delete(address);
    }
  }

  #addressOf(slot: number): string | undefined {
    const nodes = this.#client.slots?.[slot];
    return nodes && ('master' in nodes ? nodes.master.address : nodes[0]);
  }
}
