/** A ring with MurmurHash3 in JavaScript and a binary search. */
import { peer, peerVersion } from '../contender.ts';
import { build, change, lookUp, type Placement, readmeCalls, run } from './load.ts';

interface Ring {
  findNode(key: string): string;
  addNode(node: string): void;
  removeNode(node: string): void;
}

const { default: HashRing } = await peer<{
  default: new (nodes: readonly string[], points: number) => Ring;
}>('node-hashring');
const ring: Placement<Ring> = {
  make: (nodes) => new HashRing(nodes, 160),
  find: (view, key) => view.findNode(key),
  add: (view, node) => {
    view.addNode(node);
    return view;
  },
  remove: (view, node) => {
    view.removeNode(node);
    return view;
  },
};

await run(
  {
    name: 'node-hashring',
    version: peerVersion('node-hashring'),
    configuration: '160 points a node instead of its 80, as the others have',
  },
  {
    ...readmeCalls(ring),
    'c. look-up, HashRing beside the quickest peer': lookUp(ring),
    'd. a ring of 1,000 nodes is made': build(ring),
    'e. one of 1,000 nodes leaves a ring': change(ring),
  },
);
