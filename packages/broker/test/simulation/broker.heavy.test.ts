import { simulation } from '@ds/sim/vitest';
import { simulateJobControl } from './job-control.ts';
import { simulateQueue } from './queues.ts';
import { simulateTopics } from './topics.ts';

simulation(
  'a queue loses no job, keeps key order and completes nothing under an expired lease',
  { seeds: 60 },
  (seed) => simulateQueue(seed),
);

simulation(
  'a schedule fires once per occurrence, and cancellations, pauses and limits hold',
  { seeds: 30 },
  (seed) => simulateJobControl(seed),
);

simulation(
  'a group processes every message exactly once, in key order, with one owner per partition',
  { seeds: 60 },
  (seed) => simulateTopics(seed),
);
