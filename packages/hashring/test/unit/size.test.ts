/** The minified and compressed bundle size of single imports. */
import { describe, expect, it } from 'vitest';
// @boundaries-ignore how sizes are measured is decided once, at the root
import { packedBytes } from '../../../../scripts/checks/packed-bytes.ts';

const source = new URL('../../src/index.ts', import.meta.url);

const bytesOf = (names: string): number => packedBytes(source, names);

describe('alone in a bundle, compressed', () => {
  it.each(['HashRing', 'Rendezvous', 'Maglev', 'Modulo'])('%s: at most 2 kB', (name) => {
    const bytes = bytesOf(name);
    expect(bytes).toBeGreaterThan(1_000);
    expect(bytes).toBeLessThanOrEqual(2_048);
  });

  // Argument validation and its messages are a third of each.
  it.each([
    ['MultiProbe', 2_200],
    ['Directory', 2_500],
    ['Jump', 2_600],
    ['KeyRanges', 2_600],
    ['Slots', 2_900],
    ['Ketama', 2_700],
    ['RoundRobin', 2_200],
    ['LeastOutstanding', 2_100],
    ['LeastResponseTime', 2_200],
    ['TwoChoices', 2_200],
    ['BoundedLoad', 3_000],
  ])('%s, with its table or its counts: at most %i bytes', (name, most) => {
    expect(bytesOf(name)).toBeLessThanOrEqual(most);
  });
});
