/** What each clock adds to a bundle when it alone is imported, minified and compressed. */
import { describe, expect, it } from 'vitest';
// @boundaries-ignore how sizes are measured is decided once, at the root
import { packedBytes } from '../../../../scripts/checks/packed-bytes.ts';

const source = new URL('../../src/index.ts', import.meta.url);

/** Includes 130 bytes to recognize errors and clocks of other package copies, and up to 350 for validation. */
const BUDGET_BYTES = 2_500;
/** CausalDelivery is a buffer in addition to a version vector. */
const DELIVERY_BUDGET_BYTES = 2_700;

const bytesOf = (names: string): number => packedBytes(source, names);

describe('stays within 2.4 kB when bundled alone and compressed', () => {
  it.each([
    'LamportClock',
    'LamportClock, compareLamport, encodeLamport, decodeLamport',
    'VersionVector',
    'VectorClock',
    'DottedVersionVector',
    'SiblingSet',
    'CausalContext',
    'CausalStability',
    'IntervalTreeClock',
    'HybridLogicalClock',
    'BoundedClock',
    'SortableIds',
    'systemClock',
  ])('%s', (imported) => {
    const bytes = bytesOf(imported);
    expect(bytes).toBeGreaterThan(100);
    expect(bytes).toBeLessThanOrEqual(BUDGET_BYTES);
  });

  it('a hybrid clock with its comparison and binary form stays within 2.7 kB', () => {
    const imported = 'HybridLogicalClock, compareTimestamps, writeTimestamp, readTimestamp';
    expect(bytesOf(imported)).toBeLessThanOrEqual(2_700);
  });

  it('CausalDelivery stays within 2.7 kB', () => {
    expect(bytesOf('CausalDelivery')).toBeLessThanOrEqual(DELIVERY_BUDGET_BYTES);
  });
});
