import { simulation } from '@ds/sim/vitest';
import { mustReach } from './must-reach.ts';
import { SCENARIOS } from './scenarios.ts';

simulation(
  'a store agrees with the model through a series of alterations, backups and faults',
  {
    seeds: 10,
    minSeeds: 1,
    evidence: mustReach({
      calls: 800,
      'replacement+fault': 1,
      'feed+resharding': 1,
      'ttl+restore': 1,
    }),
  },
  SCENARIOS.alterations,
);
