/** A ring that `nextView` derives is the ring that its options describe. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { derivedFrom } from '../../src/derived-points.ts';
import { Directory, HashRing, MultiProbe, nextView, type View } from '../../src/index.ts';
import { Points, pointsByView, type RingView, sortedPoints } from '../../src/points.ts';

const pointsIn = (view: View): string => {
  const { positions, nodes } = pointsByView.get(view)!;
  return `${positions.join()} ${nodes.join()}`;
};

const change = fc.record({
  weights: fc.dictionary(fc.constantFrom(...'abcdefgh'), fc.constantFrom(0, 1, 1, 1, 1.1, 3)),
  seed: fc.constantFrom(0, 0, 0, 7),
  points: fc.constantFrom(6, 6, 6, 18),
});

it.each([HashRing, MultiProbe, Directory])(
  'any change of a ring equals a fresh one (%#)',
  async (Ring) => {
    const property = fc.property(fc.array(change), (changes) => {
      let view: RingView = new Ring({ epoch: 0, nodes: ['d0'], points: 6 });
      for (const { weights, ...settings } of changes) {
        const nodes = ['d0', ...Object.entries(weights).map(([id, weight]) => ({ id, weight }))];
        view = nextView(view, { epoch: view.epoch + 1, nodes, ...settings });
        expect(pointsIn(view)).toBe(pointsIn(new Ring(JSON.parse(JSON.stringify(view)))));
      }
    });
    await fc.assert(property, { seed: 1, numRuns: 30 });
  },
);

it('points at one position are ordered by node, whether sorted or merged', () => {
  const ringOf = (nodes: string[]): RingView => new HashRing({ epoch: 1, nodes, points: 2 });
  const collide = (_: number, index: number): number => (index === 0 ? 2 ** 32 - 1 : 7);
  const before = ringOf(['b', 'd']);
  pointsByView.set(before, new Points(sortedPoints([2, 2], collide)));
  const shares = [2, 2, 2, 2, 2];
  const merged = derivedFrom(before)!(shares, collide, ringOf([...'abcde']));
  expect(merged).toEqual(sortedPoints(shares, collide));
  expect([...merged[1]]).toEqual([0, 1, 2, 3, 4, 0, 1, 2, 3, 4]);
});

it('a change hashes only the points of new nodes', () => {
  const before = new HashRing({ epoch: 1, nodes: ['a', 'b', 'c'] });
  const after = new HashRing({ epoch: 2, nodes: ['a', 'c', 'd'] });
  const hashed = new Set<number>();
  derivedFrom(before)!([160, 160, 160], (node) => hashed.add(node).size, after);
  expect([...hashed]).toEqual([2]);
});
