/**
 * Corrupts every byte of every file type. The store must return the correct data or report an
 * error.
 */
import { corruptEveryByte, type Leaving } from '@ds/sim/engines';
import { describe, expect, it } from 'vitest';
import { BUGS, plant } from '../planted.ts';
import { KERNELS, lsmEngine } from './lsm-engine.ts';

const engine = lsmEngine();
const FILES = ['current', 'log', 'manifest', 'table'];

const kindsIn = (counts: Readonly<Record<string, number>>): string[] =>
  [...new Set(Object.keys(counts).map((name) => name.split(':')[0] ?? ''))].sort();

const reportsIn = (counts: Readonly<Record<string, number>>): number =>
  Object.entries(counts).reduce((sum, [name, count]) => {
    return name.endsWith(': reported') ? sum + count : sum;
  }, 0);

describe('a flipped bit in any byte', () => {
  for (const leaving of ['closed', 'killed'] satisfies Leaving[]) {
    it(`of a ${leaving} store is reported or harmless`, async () => {
      const takes = (_: string, position: number): boolean =>
        leaving === 'closed' || position % 3 === 0;
      const counts = await corruptEveryByte(engine, 'flipped bit', { leaving, takes });
      expect(kindsIn(counts)).toEqual(FILES);
      expect(reportsIn(counts)).toBeGreaterThan(500);
    });
  }

  for (const [name, kernel] of Object.entries(KERNELS)) {
    it(`of a Snappy table is reported or harmless in ${name}`, async () => {
      const takes = (path: string, position: number): boolean =>
        path.includes('table') && position % 3 === 0;
      const counts = await corruptEveryByte(lsmEngine({ kernel }), 'flipped bit', { takes });
      expect(reportsIn(counts)).toBeGreaterThan(100);
    });
  }

  it('is served as data where checksums are ignored (planted)', async () => {
    const { planted } = await plant(BUGS['checksums are not compared']!);
    await expect(corruptEveryByte(planted, 'flipped bit')).rejects.toThrow(/ is .* and not /);
  });
});

describe('a file', () => {
  it('truncated at any offset is reported or harmless', async () => {
    const counts = await corruptEveryByte(engine, 'cut short');
    expect(kindsIn(counts)).toEqual(FILES);
  });

  it('that is missing is reported', async () => {
    const counts = await corruptEveryByte(engine, 'missing');
    expect(kindsIn(counts)).toEqual(FILES);
    expect(Object.keys(counts).filter((name) => name.endsWith('harmless'))).toEqual([]);
  });
});
