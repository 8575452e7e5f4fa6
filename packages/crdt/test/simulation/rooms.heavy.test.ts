import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { type RoomsRun, runRooms } from './rooms.ts';

simulation(
  'a room keeps acknowledged changes across crashes, and its clients converge',
  {
    seeds: 12,
    minSeeds: 8,
    evidence: (runs: readonly RoomsRun[]) => {
      const sum = (count: (run: RoomsRun) => number): number =>
        runs.reduce((total, run) => total + count(run), 0);
      expect(sum(({ crashes }) => crashes)).toBeGreaterThan(2);
      expect(sum(({ promised }) => promised)).toBeGreaterThan(runs.length);
      expect(sum(({ hasPruned }) => Number(hasPruned))).toBeGreaterThan(runs.length / 2);
    },
  },
  (seed) => runRooms(seed),
);

it("a client gets its own undo floor after its predecessor's delayed join", async () => {
  expect((await runRooms(2_000_927)).hasPruned).toBe(true);
});

simulation(
  'a room that builds checkpoints keeps acknowledged changes across crashes',
  {
    seeds: 20,
    minSeeds: 12,
    evidence: (runs: readonly RoomsRun[]) => {
      expect(runs.some(({ welcomed }) => welcomed > 0)).toBe(true);
    },
  },
  (seed) => runRooms(seed, undefined, true),
);
