/** A few seeds for the wiring. `@ds/raft-store` runs these scenarios at length, without a cluster. */
import { simulation } from '@ds/sim/vitest';
// @boundaries-ignore the scenarios are those of the store
import { mustReach } from '../../../raft-store/test/simulation/must-reach.ts';
import { runBankOnCluster, runModelOnCluster } from './on-cluster.ts';

simulation(
  "a cluster's Raft store agrees with its model while it is altered, backed up and restored",
  { seeds: 10, minSeeds: 1, evidence: mustReach({ calls: 200, 'ttl+restore': 1 }) },
  runModelOnCluster,
);

simulation(
  "a cluster's Raft store is serializable, indexed and fed without gaps while members fail",
  {
    seeds: 20,
    minSeeds: 2,
    evidence: mustReach({ transfers: 10, alterations: 1, changes: 100, crashes: 1 }),
  },
  runBankOnCluster,
);
