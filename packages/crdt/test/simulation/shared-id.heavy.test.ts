/** Several writers with one replica id, under random orders of edits and partitions. */

import { checkProperty } from '@ds/internal/check-property';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ByteReader, ByteWriter } from '../../src/encoding/bytes.ts';
import type { Text } from '../../src/index.ts';
import type { Replicable } from '../../src/sync.ts';
import { readSegment, type Segment, writeSegment } from '../../src/text/update.ts';
import { SharedIdWriters, type Step } from './shared-id.ts';

const step: fc.Arbitrary<Step> = fc.record({
  who: fc.nat(2),
  what: fc.constantFrom('type', 'type', 'type', 'type', 'delete', 'cut', 'heal', 'pass'),
  at: fc.nat(2_000),
  count: fc.integer({ min: 1, max: 4 }),
});
const history = fc.record({
  copies: fc.integer({ min: 2, max: 3 }),
  latencyMs: fc.constantFrom<number[]>(0, 10, 200),
  steps: fc.array(step, { minLength: 10, maxLength: 40 }),
});

type History = typeof history extends fc.Arbitrary<infer Value> ? Value : never;

function faultOf({ copies, latencyMs, steps }: History, wrap?: (text: Text) => Replicable) {
  const twins = new SharedIdWriters(copies, latencyMs, wrap);
  for (const each of steps) twins.do(each);
  return twins.settle();
}

/** Regression histories: a sequence of actions, in which a number advances time by milliseconds. */
const known: readonly (readonly [latencyMs: number, steps: string])[] = [
  [0, 'a cut, a type, b type, a type, 11, c type, b type, 11, a type, a type, a type'],
  [10, 'b type, a cut, c type, 71, a type, a type, a type, a type, c delete, a type'],
  [200, 'b cut, 141, c type, 661, a type, a type, 461, a type, b type, c type, 361, a type'],
];

function written(latencyMs: number, steps: string): History {
  const read = (each: string): Step => {
    const [who = '', what = 'pass'] = each.split(' ');
    const at = what === 'pass' ? Number(who) : 0;
    return { who: 'abc'.indexOf(who), what: what as Step['what'], at, count: 1 };
  };
  return { copies: 3, latencyMs, steps: steps.split(', ').map(read) };
}

/** Planted bug: updates carry no dependency checksum. */
function withoutPast(text: Text): Replicable {
  return {
    replica: text.replica,
    get edits() {
      return text.edits;
    },
    version: (after) => text.version(after),
    apply: (update) => text.apply(update),
    onChange: (listener) => text.onChange(listener),
    updateSince: (known, maxBytes, after) => {
      const reader = new ByteReader(text.updateSince(known, maxBytes, after));
      const writer = new ByteWriter();
      let before: Segment | undefined;
      while (reader.remaining > 0) {
        const segment = readSegment(reader, reader.byte(), before);
        writeSegment(writer, { ...segment, checksum: undefined }, before);
        before = segment;
      }
      return writer.take();
    },
  };
}

describe('writers that share an id across partitions', () => {
  it('converge to a text with every character exactly once', async () => {
    await fc.assert(
      fc.property(history, (each) => {
        expect(faultOf(each)).toBeUndefined();
      }),
      { numRuns: 200 },
    );
  });

  it.each(known)('do so with a latency of %i ms: %s', (latencyMs, steps) => {
    expect(faultOf(written(latencyMs, steps))).toBeUndefined();
  });

  it('would diverge without dependency checksums', async () => {
    const found = await checkProperty(
      fc.property(history, (each) => faultOf(each, withoutPast) === undefined),
      { numRuns: 300, endOnFailure: true },
    );
    expect(found.failed).toBe(true);
  });
});
