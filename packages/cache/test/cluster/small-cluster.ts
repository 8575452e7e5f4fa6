/** A small cluster in virtual time, for scripted tests. */
import { type NodeEnvironment, World } from '@ds/sim';
import { ClusterCache, type ClusterCacheOptions, type ClusterView } from '../../src/cluster.ts';

export const LEASE_MS = 1_000;
export const VIEW_LAG_MS = 100;
/** Time after a start or a view change until deletions can be confirmed. */
export const SETTLED_MS = 1_200;

export class SmallCluster {
  readonly world: World = new World({ seed: 1 });
  view: ClusterView = { epoch: 1, nodes: ['a', 'b', 'c'], ownerOf: () => ({ node: 'a' }) };
  /** Per-node overrides of the view. */
  readonly views: Map<string, ClusterView | undefined> = new Map();
  readonly problems: string[] = [];

  constructor(options: Partial<ClusterCacheOptions<number>> = {}, firstView?: ClusterView) {
    this.view = firstView ?? this.view;
    const open = ({ self, transport, clock, random }: NodeEnvironment): ClusterCache<number> => {
      const view = () => (this.views.has(self) ? this.views.get(self) : this.view);
      const times = { leaseMs: LEASE_MS, viewLagMs: VIEW_LAG_MS };
      const onProblem = (problem: string): void => void this.problems.push(problem);
      const ports = { transport, clock, random, view, onProblem };
      return new ClusterCache({ maxEntries: 100, ...ports, ...times, ...options });
    };
    for (const id of ['a', 'b', 'c']) this.world.addNode(id, open);
  }

  cache<V>(node: string): ClusterCache<V> {
    return this.world.node<ClusterCache<V>>(node).handle;
  }

  /** Advances time until `work` settles, and returns its result. */
  async done<T>(work: Promise<T>): Promise<T> {
    let settled = false;
    const end = (): void => {
      settled = true;
    };
    work.then(end, end);
    await this.world.runUntil(() => settled, { withinMs: 60_000 });
    return work;
  }
}
