/** A ring with random points: fast, but different in each process. */
import { peer, peerVersion } from '../contender.ts';
import { build, change, imbalance, lookUp, type Placement, readmeCalls, run } from './load.ts';

interface Ring {
  add(node: string): Ring;
  get(key: string): string;
  get(key: string, count: number): string[];
  remove(node: string): Ring;
}

const { default: ConsistentHash } = await peer<{ default: new (options: object) => Ring }>(
  'consistent-hash',
);
const withPoints = (weight: number): Placement<Ring> => ({
  make: (nodes) => {
    const view = new ConsistentHash({ weight });
    for (const node of nodes) view.add(node);
    view.get('key');
    return view;
  },
  find: (view, key) => view.get(key),
  findTwo: (view, key) => view.get(key, 2),
  add: (view, node) => view.add(node),
  remove: (view, node) => view.remove(node),
});
// Its default, because its range of 100,003 has no room for 1,000 nodes with 160 points.
const ring = withPoints(40);

await run(
  {
    name: 'consistent-hash',
    version: peerVersion('consistent-hash'),
    configuration: '160 random points a node in the README rows, and otherwise its default of 40',
  },
  {
    ...readmeCalls(withPoints(160)),
    'a. look-up, HashRing': lookUp(ring),
    'd. a ring of 1,000 nodes is made': build(ring),
    'e. one of 1,000 nodes leaves a ring': change(ring),
    'f. keys on the busiest node': imbalance(ring),
  },
);
