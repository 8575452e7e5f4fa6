/** The minified and compressed bundle size of single imports. */
import { describe, expect, it } from 'vitest';
// @boundaries-ignore how sizes are measured is decided once, at the root
import { packedBytes } from '../../../../scripts/checks/packed-bytes.ts';

const source = new URL('../../src/index.ts', import.meta.url);

const bytesOf = (names: string): number => packedBytes(source, names);

describe('alone in a bundle, compressed', () => {
  it.each(['Rendezvous', 'Modulo'])('%s: at most 2 kB', (name) => {
    const bytes = bytesOf(name);
    expect(bytes).toBeGreaterThan(1_000);
    expect(bytes).toBeLessThanOrEqual(2_048);
  });

  // Argument validation and its messages are a third of each.
  it.each([
    ['Maglev', 2_200],
    ['HashRing', 2_700],
    ['MultiProbe', 2_850],
    ['Directory', 3_200],
    ['Jump', 2_750],
    ['KeyRanges', 2_750],
    ['Slots', 3_050],
    ['Ketama', 3_000],
    ['RoundRobin', 2_300],
    ['LeastOutstanding', 2_200],
    ['LeastResponseTime', 2_300],
    ['TwoChoices', 2_300],
    ['BoundedLoad', 3_150],
  ])('%s, with its table or its counts: at most %i bytes', (name, most) => {
    expect(bytesOf(name)).toBeLessThanOrEqual(most);
  });
});
