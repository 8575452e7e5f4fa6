/**
 * The membership of a leaderless cluster (its active views and founders), and the placement of keys
 * that follows from it. Every message carries the sender's membership, and the receiver merges it
 * with its own. Merging gives the same result in any order, so a change needs no coordinator.
 *
 * Invariant: a merge forgets a view only if a later view has settled, which means that the data has
 * finished moving to that view.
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
  /**
   * N in this view, from 1 to 15. W is then a majority of it, and R is N - W + 1.
   *
   * @default the N, R and W that the store was founded with
   */
  readonly replicas?: number | undefined;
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
  replicas: integer(1, 15),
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
  const { epoch, replicas } = view;
  return replicas === undefined ? { epoch, nodes } : { epoch, nodes, replicas };
}

/** A total order, so that nodes agree even if two views were given the same epoch. */
export function compareViews(a: ClusterView, b: ClusterView): number {
  const [left, right] = [a.nodes.join('\0'), b.nodes.join('\0')];
  const byNodes = left < right ? -1 : left > right ? 1 : 0;
  return a.epoch - b.epoch || byNodes || (a.replicas ?? 0) - (b.replicas ?? 0);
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
  // Only a view with `replicas` is written as an object.
  const list = views.map((view) => (view.replicas === undefined ? [view.epoch, view.nodes] : view));
  return JSON.stringify([origin, collected, list, founders, prepared, abandoned]);
}

/** Whether the valid membership `text` lacks its last two elements, as only old disks may. */
export function isInOldestForm(text: string): boolean {
  return (JSON.parse(text) as unknown[]).length === 4;
}

/** Throws unless `text` is a valid membership. */
export function parseMembership(text: string, minReplicas: number): Membership {
  const [origin, collected, list, founders, prepared = [], abandoned = []] = JSON.parse(text) as [
    string,
    number,
    ([number, string[]] | ClusterView)[],
    string[],
    number[]?,
    [number, string][]?,
  ];
  const views = list.map((view) =>
    checkView(Array.isArray(view) ? { epoch: view[0], nodes: view[1] } : view, minReplicas),
  );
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

/** N, R and W. */
export interface Quorums {
  readonly replicas: number;
  readonly readQuorum: number;
  readonly writeQuorum: number;
}

/** The replicas of one partition in one view, with the quorums of that view. */
export type PreferenceList = readonly string[] & { readonly quorums: Quorums };

/**
 * The N, R and W of a view. If the view has fewer than N nodes, each node is a replica. A quorum
 * that was all N replicas then becomes all nodes, and a smaller one becomes a majority.
 */
function quorumsOf(view: ClusterView, founded: Quorums): Quorums {
  const wanted = view.replicas === undefined ? founded : defaultQuorums(view.replicas);
  const replicas = Math.min(wanted.replicas, view.nodes.length);
  const scaled = (quorum: number): number => {
    if (replicas === wanted.replicas) return quorum;
    return quorum === wanted.replicas ? replicas : Math.floor(replicas / 2) + 1;
  };
  return {
    replicas,
    readQuorum: scaled(wanted.readQuorum),
    writeQuorum: scaled(wanted.writeQuorum),
  };
}

function defaultQuorums(replicas: number): Quorums {
  const writeQuorum = Math.floor(replicas / 2) + 1;
  return { replicas, readQuorum: replicas - writeQuorum + 1, writeQuorum };
}

/** The home replicas of one partition. */
export interface Homes {
  /** The preference list in each active view. */
  readonly lists: readonly PreferenceList[];
  readonly all: readonly string[];
}

export class Placement {
  /** The nodes of all active views. */
  readonly nodes: readonly string[];
  /** Identifies the active views. */
  readonly id: string;
  /** Of each active view. */
  readonly quorums: readonly Quorums[];
  /** The highest N of the active views and of the founding one. */
  readonly maxReplicas: number;
  readonly #rings: readonly Rendezvous[];
  readonly #homes: Homes[] = [];
  #partitions: readonly Homes[] | undefined;

  constructor(views: readonly ClusterView[], founded: Quorums) {
    this.nodes = [...new Set(views.flatMap(({ nodes }) => nodes))];
    this.id = JSON.stringify(views);
    this.#rings = views.map(({ epoch, nodes }) => new Rendezvous({ epoch, nodes }));
    this.quorums = views.map((view) => quorumsOf(view, founded));
    this.maxReplicas = Math.max(founded.replicas, ...this.quorums.map(({ replicas }) => replicas));
  }

  homes(partition: number): Homes {
    let homes = this.#homes[partition];
    if (homes === undefined) {
      const lists = this.quorums.map((quorums, at) => {
        const nodes = preferenceList(this.#rings[at]!, `${partition}`, quorums.replicas);
        return Object.assign(nodes, { quorums });
      });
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
