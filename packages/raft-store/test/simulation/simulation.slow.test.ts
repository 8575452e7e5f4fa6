/** The scenarios share one process, because the compiler takes seconds to warm up to the store. */
import { simulation } from '@ds/sim/vitest';
import { PAIRS } from './model-scenario.ts';
import { mustReach } from './must-reach.ts';
import { SCENARIOS } from './scenarios.ts';

const EVERY_PAIR = Object.fromEntries(PAIRS.map((pair) => [pair, 1]));
const EVERY_FAULT = { crashes: 1, pauses: 1, partitions: 1 };

simulation(
  'three replicas agree with the model wherever two features meet',
  {
    seeds: 20,
    minSeeds: 5,
    evidence: mustReach({ calls: 100_000, writes: 10_000, ...EVERY_FAULT, ...EVERY_PAIR }),
  },
  SCENARIOS.features,
);

simulation(
  'a store on Raft groups agrees with the model',
  {
    seeds: 10,
    minSeeds: 1,
    evidence: mustReach({ calls: 2_000, 'feed+fault': 1, 'feed+resharding': 1 }),
  },
  SCENARIOS['features-on-raft'],
);

simulation(
  'a store is serializable, indexed and fed without gaps while it is altered and replicas fail',
  {
    seeds: 30,
    minSeeds: 3,
    evidence: mustReach({ transfers: 30, uncertain: 1, alterations: 1, changes: 300, crashes: 1 }),
  },
  SCENARIOS.bank,
);

simulation(
  'a store on Raft groups is serializable while it is altered and members fail',
  { seeds: 10, minSeeds: 1, evidence: mustReach({ transfers: 1, changes: 50 }) },
  SCENARIOS['bank-on-raft'],
);
