import { expect, it } from 'vitest';
import { huntJoin, JOIN_PLANTS } from '../planted-joins.ts';
import { COMBINATIONS, simulate } from './published-rows.ts';

const { DS_SEED, DS_SEEDS = '1', DS_FIRST_SEED = '1' } = process.env;
const count = COMBINATIONS * Math.ceil(10 * Number(DS_SEEDS));
const seeds = DS_SEED
  ? [Number(DS_SEED)]
  : Array.from({ length: count }, (_, at) => Number(DS_FIRST_SEED) + at);

it.each(seeds)(
  'a job joins each record after the rows published before it, DS_SEED=%i',
  async (seed) => {
    await simulate(seed);
  },
);

it.each(Object.keys(JOIN_PLANTS))('the simulation detects that %s', async (name) => {
  const options = { signal: new AbortController().signal, progress() {}, firstSeed: 1, seeds: 200 };
  expect((await huntJoin(name, options)).caught).toBe(true);
});
