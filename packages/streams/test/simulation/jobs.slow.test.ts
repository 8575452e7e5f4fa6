import { expect, it } from 'vitest';
import { hunt, PLANTS } from '../planted.ts';
import { run } from '../soak.ts';

const { DS_SEED, DS_SEEDS = '1', DS_FIRST_SEED = '1' } = process.env;
const quiet = { signal: new AbortController().signal, progress: () => {} };

it('a job under faults gives the results of an undisturbed run', async () => {
  const seeds = DS_SEED === undefined ? Math.ceil(25 * Number(DS_SEEDS)) : 1;
  const { failed } = await run(
    { ...quiet, firstSeed: Number(DS_SEED ?? DS_FIRST_SEED), seeds },
    'jobs',
  );
  expect(failed.map(({ seed, message }) => `DS_SEED=${seed}: ${message}`)).toEqual([]);
});

it('a savepoint loses nothing when a task passes to a worker that knows only an older request', async () => {
  const { failed } = await run({ ...quiet, firstSeed: 8_001_524, seeds: 1 }, 'jobs');
  expect(failed).toEqual([]);
});

it.each(Object.keys(PLANTS))('the simulation detects that %s', async (name) => {
  expect((await hunt(name, { ...quiet, firstSeed: 1, seeds: 200 })).caught).toBe(true);
});
