/** The placements of this repository. */
import { HashRing, Maglev, nextView, preferenceList, type View } from '@ds/hashring';
import { ownVersion } from '../contender.ts';
import { build, change, imbalance, lookUp, type Placement, readmeCalls, run } from './load.ts';

function placement(make: Placement<View>['make']): Placement<View> {
  return {
    make,
    find: (view, key) => view.ownerOf(key).node,
    findTwo: (view, key) => preferenceList(view, key, 2),
    add: (view, _, nodes) => nextView(view, { epoch: view.epoch + 1, nodes }),
    remove: (view, _, nodes) => nextView(view, { epoch: view.epoch + 1, nodes }),
  };
}

const ring = placement((nodes) => new HashRing({ epoch: 1, nodes }));
const maglev = placement((nodes) => new Maglev({ epoch: 1, nodes }));

await run(
  {
    name: '@ds/hashring',
    version: ownVersion('@ds/hashring'),
    configuration: 'defaults: 160 points per node, and a Maglev table of 65,536 entries',
  },
  {
    ...readmeCalls(ring),
    'a. look-up, HashRing': lookUp(ring),
    'b. look-up, Maglev': lookUp(maglev),
    'c. look-up, HashRing beside the quickest peer': lookUp(ring),
    'd. a ring of 1,000 nodes is made': build(ring),
    'e. one of 1,000 nodes leaves a ring': change(ring),
    'f. keys on the busiest node': imbalance(ring),
  },
);
