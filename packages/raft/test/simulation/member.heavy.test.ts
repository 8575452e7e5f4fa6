import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type MemberRun, runMembers } from './member-scenario.ts';

simulation(
  'commands of any member reach an object exactly once, through crashes and snapshots',
  {
    seeds: 100,
    evidence(runs: readonly MemberRun[]) {
      const total = (name: keyof MemberRun) => runs.reduce((sum, run) => sum + run[name], 0);
      expect(total('acknowledged')).toBeGreaterThan(runs.length * 5);
      expect(total('startsFromSnapshot')).toBeGreaterThan(0);
    },
  },
  runMembers,
);
