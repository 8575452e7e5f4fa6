import { expect, it } from 'vitest';
import {
  DottedVersionVector,
  IntervalTreeClock,
  SiblingSet,
  SortableIds,
  timestampOfId,
} from '../../src/index.ts';
import { ManualClock } from '../../src/memory.ts';

it('SortableIds accepts a physical clock', () => {
  const ids = new SortableIds({ clock: new ManualClock({ wallMs: 1_000 }) });
  const [first, second] = [ids.next(), ids.next()];
  expect(timestampOfId(first).wallMs).toBe(1_000);
  expect(second > first).toBe(true);
});

it('SortableIds names the clocks that it accepts if now() returns a number', () => {
  expect(() => new SortableIds({ clock: Date as never }).next()).toThrow('HybridLogicalClock');
});

it('a SiblingSet constructed from JavaScript is empty', () => {
  const set: SiblingSet<number> = Reflect.construct(SiblingSet, []);
  expect(set.write('a', 1, set.join()).values).toEqual([1]);
});

it.each([
  ['SiblingSet.from', SiblingSet, ['a']],
  ['DottedVersionVector.write', DottedVersionVector, []],
  ['IntervalTreeClock.seed', IntervalTreeClock, []],
  ['IntervalTreeClock.seed', IntervalTreeClock, [{ id: 'a' }]],
])('a misused constructor refers to %s', (factory, type, given) => {
  expect(() => Reflect.construct(type, given)).toThrow(factory);
});
