import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { type JournalRoomsRun, runJournalRooms } from './journal-rooms.ts';

simulation(
  'servers that share a journal lose no saved edit, converge, and apply a template once',
  {
    seeds: 40,
    minSeeds: 4,
    evidence: (runs: readonly JournalRoomsRun[]) => {
      for (const name of Object.keys(runs[0]!) as (keyof JournalRoomsRun)[]) {
        if (name === 'attachments') continue;
        const total = runs.reduce((sum, run) => sum + run[name], 0);

        expect(total, name).toBeGreaterThan(name === 'parts' ? 0 : runs.length / 2);
      }
    },
  },
  (seed) => runJournalRooms(seed),
);

it('a client sees all users although the first list of its restarted server was lost', async () => {
  expect((await runJournalRooms(306_898_167)).kills).toBeGreaterThan(0);
});

simulation(
  'servers that attach checkpoints to their snapshots lose no saved edit, and converge',
  {
    seeds: 20,
    minSeeds: 3,
    evidence: (runs: readonly JournalRoomsRun[]) => {
      expect(runs.some(({ attachments }) => attachments > 0)).toBe(true);
    },
  },
  (seed) => runJournalRooms(seed, undefined, true),
);
