/**
 * What the nodes agree on, and the placement that follows from it. Memberships form a
 * join-semilattice and travel with every message, so a change needs no coordinator.
 *
 * Invariant: a join never forgets a view, except for one that is older than a settled view.
 *
 * Source: the active configurations of N. Lynch, A. Shvartsman, "RAMBO", DISC 2002.
 */
import { preferenceList, Rendezvous } from '@ds/hashring';
import { arrayOf, checkOptions, type Fields, integer, required, word, xxh32 } from '@ds/internal';

/** The membership of a leaderless store. */
export interface ClusterView {
  /** Increases with every change. */
  readonly epoch: number;
  /** The ids of the nodes that hold data. */
  readonly nodes: readonly string[];
}

export interface Membership {
  /** Identifies the founding view. Empty until the node has founded or joined a cluster. */
  readonly origin: string;
  /** The settled view, then the views that data is moving to. */
  readonly views: readonly ClusterView[];
  /** The last round of tombstone collection that passed its barrier. */
  readonly collected: number;
  /** The replica ids that founded the cluster; before that, the sender's own. */
  readonly founders: readonly string[];
  /** The epochs of the unsettled views that have reached their commit point. */
  readonly prepared: readonly number[];
  /** The nodes whose data the operator has given up, until the view of that epoch settles. */
  readonly abandoned: readonly (readonly [epoch: number, node: string])[];
}

/** The membership of a node that has neither founded nor joined a cluster. */
export function unjoined(view: ClusterView, replicaId: string): Membership {
  const founders = [replicaId];
  return { origin: '', views: [view], collected: 0, founders, prepared: [], abandoned: [] };
}

export const PARTITIONS = 256;

/** The Merkle leaf of a key, from 0 to 65535. Its high byte is the partition. */
export function leafOf(key: Uint8Array): number {
  return xxh32(key, 0, key.length, 0) >>> 16;
}

export function partitionOf(key: Uint8Array): number {
  return leafOf(key) >>> 8;
}

const VIEW: Fields<ClusterView> = {
  epoch: required(integer(0)),
  nodes: required(arrayOf(word(128))),
};

/** Validates a view and returns a copy with sorted nodes. */
export function checkView(view: ClusterView, minReplicas: number): ClusterView {
  checkOptions('view', view, VIEW);
  const nodes = [...new Set(view.nodes)].sort();
  if (nodes.length !== view.nodes.length || nodes.length < minReplicas) {
    throw new RangeError(
      `a view must list at least ${minReplicas} nodes (replicas, or minReplicas), each once, got [${view.nodes}]`,
    );
  }
  return { epoch: view.epoch, nodes };
}

/** A total order, so that nodes agree even if two views were given the same epoch. */
export function compareViews(a: ClusterView, b: ClusterView): number {
  const [left, right] = [a.nodes.join('\0'), b.nodes.join('\0')];
  return a.epoch - b.epoch || (left < right ? -1 : left > right ? 1 : 0);
}

export function joinMemberships(a: Membership, b: Membership): Membership {
  const settled = compareViews(a.views[0]!, b.views[0]!) >= 0 ? a.views[0]! : b.views[0]!;
  const views = [...a.views, ...b.views]
    .filter((view) => compareViews(view, settled) >= 0)
    .sort(compareViews)
    .filter((view, at, all) => at === 0 || compareViews(view, all[at - 1]!) !== 0);
  const isPending = (epoch: number): boolean => views.slice(1).some((v) => v.epoch === epoch);
  const abandoned = new Map([...a.abandoned, ...b.abandoned].map((pair) => [`${pair}`, pair]));
  return {
    origin: a.origin,
    views,
    collected: Math.max(a.collected, b.collected),
    founders: [...new Set([...a.founders, ...b.founders])].sort(),
    prepared: [...new Set([...a.prepared, ...b.prepared])].filter(isPending).sort((x, y) => x - y),
    abandoned: [...abandoned.keys()]
      .sort()
      .map((id) => abandoned.get(id)!)
      .filter(([epoch]) => isPending(epoch)),
  };
}

export function formatMembership(membership: Membership): string {
  const { origin, views, collected, founders, prepared, abandoned } = membership;
  const list = views.map(({ epoch, nodes }) => [epoch, nodes]);
  return JSON.stringify([origin, collected, list, founders, prepared, abandoned]);
}

/** Whether release 0.3.0 wrote `text`, which must be a valid membership. */
export function isLegacyMembership(text: string): boolean {
  return (JSON.parse(text) as unknown[]).length === 4;
}

/** Throws unless `text` is a valid membership. */
export function parseMembership(text: string, minReplicas: number): Membership {
  const [origin, collected, list, founders, prepared = [], abandoned = []] = JSON.parse(text) as [
    string,
    number,
    [number, string[]][],
    string[],
    number[]?,
    [number, string][]?,
  ];
  const views = list.map(([epoch, nodes]) => checkView({ epoch, nodes }, minReplicas));
  const isValid =
    typeof origin === 'string' &&
    views.length > 0 &&
    integer(0).accepts(collected) &&
    arrayOf(word(16)).accepts(founders) &&
    founders.length > 0 &&
    prepared.every((epoch) => integer(0).accepts(epoch)) &&
    abandoned.every(([epoch, node]) => integer(0).accepts(epoch) && word(128).accepts(node));
  if (!isValid) throw new TypeError('malformed membership');
  return { origin, collected, founders, views: views.sort(compareViews), prepared, abandoned };
}

/** The home replicas of one partition. */
export interface Homes {
  /** The preference list in each active view. */
  readonly lists: readonly (readonly string[])[];
  readonly all: readonly string[];
}

export class Placement {
  /** The nodes of all active views. */
  readonly nodes: readonly string[];
  /** Identifies the active views. */
  readonly id: string;
  readonly #rings: readonly Rendezvous[];
  readonly #replicas: number;
  readonly #homes: Homes[] = [];
  #partitions: readonly Homes[] | undefined;

  constructor(views: readonly ClusterView[], replicas: number) {
    this.nodes = [...new Set(views.flatMap(({ nodes }) => nodes))];
    this.id = JSON.stringify(views);
    this.#rings = views.map((view) => new Rendezvous(view));
    this.#replicas = replicas;
  }

  homes(partition: number): Homes {
    let homes = this.#homes[partition];
    if (homes === undefined) {
      const lists = this.#rings.map((ring) => preferenceList(ring, `${partition}`, this.#replicas));
      homes = { lists, all: [...new Set(lists.flat())] };
      this.#homes[partition] = homes;
    }
    return homes;
  }

  /** The homes of every partition, by partition. */
  partitions(): readonly Homes[] {
    this.#partitions ??= Array.from({ length: PARTITIONS }, (_, partition) =>
      this.homes(partition),
    );
    return this.#partitions;
  }
}
