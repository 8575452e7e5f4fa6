import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type LimitsRun, runLimits } from './limits.ts';

simulation(
  'no limit is exceeded, no place leaks, and sagas begin in order',
  { seeds: 200, minSeeds: 21, evidence },
  (seed) => runLimits(seed),
);

function evidence(runs: readonly LimitsRun[]): void {
  const ends = ['finished', 'abandoned', 'ended while waiting'];
  const workers = ['crashes', 'pauses', 'closing workers', 'full workers'];
  const changes = ['rounds', 'rounds in another queue', 'waiting children stopped', 'moves'];
  const renames = ['mixed queues', 'rounds with their key in another field'];
  const wanted = [
    ...ends,
    ...workers,
    ...changes,
    ...renames,
    'copies',
    'marks',
    'holders described',
  ];
  expect(runs.flatMap(Object.keys)).toEqual(expect.arrayContaining(wanted));
}
