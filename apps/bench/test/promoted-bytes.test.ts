import { expect, it } from 'vitest';
import { promotesTooMuch } from '../src/promoted-bytes/verdict.ts';

it.each([
  [60, 0, undefined, false],
  [61, 0, undefined, true],
  [360, 300, undefined, false],
  [361, 300, undefined, true],
  [300, 0, 300, false],
  [301, 0, 300, true],
])(
  'promoting %i bytes and keeping %i, with the limit %s, is too much: %s',
  (promotedBytes, keptBytes, limit, expected) => {
    const figures = { promotedBytes, keptBytes, cpuUs: 1, peakMiB: 1 };
    expect(promotesTooMuch(figures, limit)).toBe(expected);
  },
);
