import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { isDataRequired } from '@ds/internal/outside-data';
import * as fc from 'fast-check';
import { type as reference } from 'ot-text-unicode';
import { describe, expect, it } from 'vitest';
import { type TextComponent, type TextOperation, textType } from '../../src/ot.ts';

const { apply, compose, normalize, transform, transformPosition } = textType;
const root = fileURLToPath(new URL('../../../../', import.meta.url));
const vectors = `${process.env.DS_DATA ?? `${root}../shared/data`}/ot-text/transforms.json`;

it.skipIf(!existsSync(vectors) && !isDataRequired)(
  'the transformation vectors of ot-text-unicode hold',
  () => {
    type Vector = Record<'op' | 'other' | 'result', TextOperation> & { side: 'left' | 'right' };
    const all = JSON.parse(readFileSync(vectors, 'utf8')) as Vector[];
    expect(all).toHaveLength(46);
    for (const { op, other, side, result } of all)
      expect(transform(op, other, side)).toEqual(result);
  },
);

describe('for random texts and operations', () => {
  const unit = fc.constantFrom('a', 'b', 'é', '語', '😀', '𝄞');
  const steps = fc.array(fc.tuple(fc.nat(2), fc.nat(4), fc.string({ unit, maxLength: 3 })), {
    maxLength: 6,
  });

  /** An operation that fits `text`. It may have empty and unmerged components. */
  function fitting(text: string, drawn: readonly [number, number, string][]): TextComponent[] {
    let left = [...text].length;
    return drawn.map(([kind, wanted, inserted]) => {
      if (kind === 0) return inserted;
      const count = Math.min(wanted, left);
      left -= count;
      return kind === 1 ? count : { d: count };
    });
  }

  /** `a` and `b` are concurrent, and `next` follows `a`. */
  async function forAll(
    check: (text: string, a: TextComponent[], b: TextComponent[], next: TextComponent[]) => void,
  ): Promise<void> {
    const property = fc.property(
      fc.string({ unit, maxLength: 12 }),
      steps,
      steps,
      steps,
      (text, ...drawn) => {
        const a = fitting(text, drawn[0]);
        check(text, a, fitting(text, drawn[1]), fitting(apply(text, a), drawn[2]));
      },
    );
    await fc.assert(property, { seed: 1995, numRuns: 1_000 });
  }

  it('every function agrees with ot-text-unicode', async () => {
    await forAll((text, ...raw) => {
      // The reference changes its argument.
      const [a, b, next] = structuredClone(raw).map((each) =>
        reference.normalize(each),
      ) as typeof raw;
      expect(raw.map(normalize)).toEqual([a, b, next]);
      expect(apply(text, a)).toBe(reference.apply(text, a));
      expect(transform(a, b, 'left')).toEqual(reference.transform(a, b, 'left'));
      expect(transform(a, b, 'right')).toEqual(reference.transform(a, b, 'right'));
      expect(compose(a, next)).toEqual(reference.compose(a, next));
      const cursor = [...text].length >> 1;
      expect(transformPosition(cursor, a)).toBe(reference.transformPosition(cursor, a));
    });
  });

  it('concurrent operations converge (TP1), and a composition has the effect of its parts', async () => {
    await forAll((text, a, b, next) => {
      const afterA = apply(text, a);
      expect(apply(afterA, transform(b, a, 'right'))).toBe(
        apply(apply(text, b), transform(a, b, 'left')),
      );
      expect(apply(text, compose(a, next))).toBe(apply(afterA, next));
    });
  });
});

it('positions count code points, so an edit cannot split a surrogate pair', () => {
  expect(apply('😀😀', [1, 'x', { d: 1 }])).toBe('😀x');
  expect(() => apply('😀', [2, 'x'])).toThrow(/past the text's 1 code points/);
  expect(() => apply('😀', [{ d: 2 ** 52 }])).toThrow(RangeError);
});

it.each([
  [null],
  ['x'],
  [[-1]],
  [[1.5]],
  [[null]],
  [[[]]],
  [['\ud83d']],
  [[{ d: 'a' }]],
  [[{ d: 1, x: 1 }]],
])('the malformed operation %j is rejected', (operation) => {
  const bad = operation as never;
  expect(() => apply('abc', bad)).toThrow(/text operation must be/);
  expect(() => transform(bad, [], 'left')).toThrow(/text operation must be/);
  expect(() => compose([], bad)).toThrow(/text operation must be/);
});
