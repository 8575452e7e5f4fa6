/** Corrupts every kind of file. The store must return correct data or an error. */
import { type Corruption, corruptEveryByte, type Leaving } from '@ds/sim/engines';
import { expect, it } from 'vitest';
import { hashEngine } from './hash-engine.ts';

const engine = hashEngine();

/**
 * The manifest's two copies have 64 bytes each, and nothing reads the gap between them. Of the data
 * files, which are mostly values and preallocated zeros, the soak covers the other bytes.
 */
const takes = (kind: string, position: number): boolean =>
  kind === 'manifest' ? position % 4096 < 64 : position < 100 || position % 13 === 0;

const outcomes = async (damage: Corruption, leaving: Leaving): Promise<string[]> =>
  Object.keys(await corruptEveryByte(engine, damage, { leaving, takes, steps: 8 })).sort();

it.each(['closed', 'killed'] as const)(
  'a flipped bit in a %s store is harmless outside its data files, and never read as data',
  async (leaving) => {
    expect(await outcomes('flipped bit', leaving)).toEqual([
      'data: harmless',
      'data: reported',
      'hint: harmless',
      'manifest: harmless',
    ]);
  },
);

it('a truncated hint file falls back to the data file, and truncated data is reported', async () => {
  const found = await outcomes('cut short', 'closed');
  expect(found).toEqual(expect.arrayContaining(['data: reported', 'hint: harmless']));
  expect(found).not.toContain('hint: reported');
});

it('a missing file is reported, unless it is a hint file', async () => {
  const found = await outcomes('missing', 'closed');
  expect(found).toEqual(['data: reported', 'hint: harmless', 'manifest: reported']);
});
