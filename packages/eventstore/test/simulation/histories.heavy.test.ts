import { expect, it } from 'vitest';
import { HISTORY_PLANTS, huntInHistories } from '../planted-histories.ts';
import { live } from './histories.ts';

const { DS_SEED, DS_SEEDS = '1', DS_FIRST_SEED = '1' } = process.env;

it('loads and read models equal a full replay, or fail because of retention', async () => {
  const first = Number(DS_SEED ?? DS_FIRST_SEED);
  const seeds = DS_SEED ? 1 : Math.ceil(1_000 * Number(DS_SEEDS));
  let [served, refused] = [0, 0];
  for (let seed = first; seed < first + seeds; seed += 1) {
    const counts = await live(seed).catch((cause) => {
      throw new Error(`replay with DS_SEED=${seed}`, { cause });
    });
    served += counts.servedAfterRetention;
    refused += counts.refused;
  }
  if (!DS_SEED) expect(Math.min(served, refused)).toBeGreaterThan(seeds / 10);
});

it.each(Object.keys(HISTORY_PLANTS))('the histories show that %s', async (name) => {
  const options = { signal: new AbortController().signal, progress() {}, firstSeed: 1, seeds: 300 };
  expect((await huntInHistories(name, options)).caught).toBe(true);
});
