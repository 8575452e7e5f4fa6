/** The most used ring on npm. It is compatible with libketama, using MD5 from node:crypto. */
import { peer, peerVersion } from '../contender.ts';
import { build, change, lookUp, type Placement, run } from './load.ts';

interface Ring {
  get(key: string): string;
  remove(node: string): Ring;
}

const { default: HashRing } = await peer<{ default: new (nodes: readonly string[]) => Ring }>(
  'hashring',
);
const ring: Placement<Ring> = {
  make: (nodes) => new HashRing(nodes),
  find: (view, key) => view.get(key),
  remove: (view, node) => view.remove(node),
};

await run(
  {
    name: 'hashring',
    version: peerVersion('hashring'),
    configuration: 'defaults: 160 points per node; it caches 5,000 of the 20,000 keys',
  },
  {
    'a. look-up, HashRing': lookUp(ring),
    'b. look-up, Maglev': lookUp(ring),
    'd. a ring of 1,000 nodes is made': build(ring),
    'e. one of 1,000 nodes leaves a ring': change(ring),
  },
);
