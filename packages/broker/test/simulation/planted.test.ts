import { expect, it } from 'vitest';
import { findBug, PLANTS } from '../planted.ts';

const OPTIONS = { firstSeed: 1, seeds: 200, signal: new AbortController().signal, progress() {} };

it.each(Object.keys(PLANTS))('the simulation detects that %s', async (name) => {
  expect(await findBug(name, OPTIONS)).toMatchObject({ caught: true });
});
