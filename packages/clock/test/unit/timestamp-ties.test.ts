import { expect, it } from 'vitest';
import { compareTimestamps } from '../../src/index.ts';

const on = (node: unknown) => ({ wallMs: 5, logical: 1, node });

it('nodes of every kind order equal timestamps totally', () => {
  const ascending = [-1, 0, 2, 10, 11n, '', '10', '2', 'a'];
  for (const [i, a] of ascending.entries()) {
    for (const [j, b] of ascending.entries()) {
      expect(compareTimestamps(on(a), on(b)), `${a} and ${b}`).toBe(Math.sign(i - j));
    }
  }
});

it('a tie stays if a timestamp has no node', () => {
  expect(compareTimestamps(on(1), on(undefined))).toBe(0);
});
