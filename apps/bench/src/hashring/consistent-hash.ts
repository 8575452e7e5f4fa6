/** A ring with random points: fast, but different in each process. */
import { peer, peerVersion } from '../contender.ts';
import { build, change, imbalance, lookUp, type Placement, readmeCalls, run } from './load.ts';

interface Ring {
  add(node: string): Ring;
  get(key: string): string;
  get(key: string, count: number): string[];
  remove(node: string): Ring;
}

const { default: ConsistentHash } = await peer<{ default: new () => Ring }>('consistent-hash');
const ring: Placement<Ring> = {
  make: (nodes) => {
    const view = new ConsistentHash();
    for (const node of nodes) view.add(node);
    view.get('key');
    return view;
  },
  find: (view, key) => view.get(key),
  findTwo: (view, key) => view.get(key, 2),
  add: (view, node) => view.add(node),
  remove: (view, node) => view.remove(node),
};

await run(
  {
    name: 'consistent-hash',
    version: peerVersion('consistent-hash'),
    configuration: 'defaults: 40 random points per node',
  },
  {
    ...readmeCalls(ring),
    'a. look-up, HashRing': lookUp(ring),
    'd. a ring of 1,000 nodes is made': build(ring),
    'e. one of 1,000 nodes leaves a ring': change(ring),
    'f. keys on the busiest node': imbalance(ring),
  },
);
