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
    ['Maglev', 2_100],
    ['HashRing', 2_600],
    ['MultiProbe', 2_750],
    ['Directory', 3_100],
    ['Jump', 2_650],
    ['KeyRanges', 2_650],
    ['Slots', 2_950],
    ['Ketama', 2_900],
    ['RoundRobin', 2_200],
    ['LeastOutstanding', 2_100],
    ['LeastResponseTime', 2_200],
    ['TwoChoices', 2_200],
    ['BoundedLoad', 3_050],
  ])('%s, with its table or its counts: at most %i bytes', (name, most) => {
    expect(bytesOf(name)).toBeLessThanOrEqual(most);
  });
});
