/**
 * Corrupts every byte of every kind of file. Reads must return correct data or report corruption.
 */
import { corruptEveryByte, type Leaving } from '@ds/sim/engines';
import { describe, expect, it } from 'vitest';
import { BUGS, plant } from '../planted.ts';
import { btreeEngine } from './btree-engine.ts';

const engine = btreeEngine();
const HEAD_BYTES = 4096;

/** Samples the thousands of padding zeros in the two meta pages instead of testing each. */
function takes(kind: string, position: number): boolean {
  const inHead = position % HEAD_BYTES;
  const isZero = kind === 'data' && position < 2 * HEAD_BYTES && inHead > 128 && inHead < 4090;
  return kind !== 'lock' && (!isZero || position % 16 === 0);
}

describe('a flipped bit in any byte', () => {
  for (const leaving of ['closed', 'killed'] satisfies Leaving[]) {
    it(`of a ${leaving} store is reported or harmless`, async () => {
      const counts = await corruptEveryByte(engine, 'flipped bit', { leaving, takes });
      expect(counts['data: reported']).toBeGreaterThan(2000);
      // Corruption of one meta page is harmless while the other is intact.
      expect(counts['data: harmless']).toBeGreaterThan(500);
      // After a clean close the log is not needed.
      if (leaving === 'killed') expect(counts['log: reported']).toBeGreaterThan(20);
      else expect(counts['log: reported']).toBe(undefined);
    });
  }

  it('is served as data where checksums are ignored (planted)', async () => {
    const { planted } = await plant(BUGS['checksums are not compared']!);
    const inPages = (kind: string, position: number): boolean =>
      kind === 'data' && position >= 2 * HEAD_BYTES;
    await expect(corruptEveryByte(planted, 'flipped bit', { takes: inPages })).rejects.toThrow();
  });
});

describe('a file', () => {
  for (const leaving of ['closed', 'killed'] satisfies Leaving[]) {
    it(`of a ${leaving} store, truncated anywhere, is reported or harmless`, async () => {
      // After a crash, a truncated log cannot be told from a torn tail.
      const isToldApart = (kind: string): boolean => leaving === 'closed' || kind === 'data';
      const counts = await corruptEveryByte(engine, 'cut short', {
        leaving,
        takes: (kind, position) => isToldApart(kind) && position % 29 === 0,
      });
      expect(counts['data: reported']).toBeGreaterThan(100);
    });
  }

  it('that is missing is reported, unless it is an obsolete log', async () => {
    for (const leaving of ['closed', 'killed'] satisfies Leaving[]) {
      const counts = await corruptEveryByte(engine, 'missing', { leaving });
      expect(counts).toMatchObject({ 'data: reported': 1 });
      expect(counts['data: harmless']).toBe(undefined);
    }
  });
});
