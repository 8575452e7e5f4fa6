import { simulation } from '@ds/sim/vitest';
import { simulateQueue } from './queues.ts';
import { simulateTopics } from './topics.ts';

simulation(
  'a queue loses no job, keeps key order and completes nothing under an expired lease',
  { seeds: 60 },
  (seed) => simulateQueue(seed),
);

simulation(
  'a group processes every message exactly once, in key order, with one owner per partition',
  { seeds: 60 },
  (seed) => simulateTopics(seed),
);
