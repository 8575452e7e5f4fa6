/** Apply batching and the entry cache. */
import { expect, it } from 'vitest';
import { Group } from './group.ts';

const three = { a: {}, b: {}, c: {} };
const MIB = 2 ** 20;

it('one apply call gets at most a megabyte, however much is committed', () => {
  const settings = { maxUncommittedBytes: 100 * MIB, maxCacheBytes: 100 * MIB };
  const group = new Group({ a: { settings } });
  group.elect('a');
  group.slowMachines.add('a');
  for (let i = 0; i < 5; i += 1) group.propose('a', 0.4 * MIB);
  group.slowMachines.clear();
  group.finish('a');
  const sizes = group.member('a').applies.map(({ firstIndex, lastIndex }) => {
    return lastIndex - firstIndex + 1;
  });
  expect(sizes).toEqual([1, 1, 2, 2]);
});

it("the leader's cache stays bounded while a follower is offline", () => {
  const readBack = [100_000, 500].map((maxCacheBytes) => {
    const settings = { maxCacheBytes };
    const group = new Group({ a: { settings }, b: { settings }, c: { settings } });
    group.elect('a');
    group.cut('c');
    for (let i = 0; i < 20; i += 1) {
      group.propose('a', 100);
      group.settle();
    }
    group.heal();
    for (let i = 0; i < 5; i += 1) {
      group.tick('a', 10);
      group.settle();
    }
    expect(group.core('c').appliedIndex).toBe(21);
    return group.member('a').loads.at(-1)!.lastIndex;
  });
  // Entries already sent are evicted; the rest are cached up to the limit.
  expect(readBack).toEqual([9, 18]);
});

it('a new leader counts the bytes of an apply in progress', () => {
  const group = new Group(three);
  group.elect('a');
  group.slowMachines.add('b');
  group.propose('a', 900);
  group.settle();
  group.tick('a', 10);
  group.settle();
  expect(group.member('b').applies).toHaveLength(1);
  group.finish('b');
  expect(group.member('b').applies.at(-1)?.lastIndex).toBe(2);
  group.cut('a');
  group.elect('b');
  group.propose('b', 900);
  expect(group.member('b').refusals).toEqual(['RAFT_OVERLOADED']);
  group.slowMachines.clear();
  group.finish('b');
  group.propose('b', 900);
  expect(group.member('b').refusals).toHaveLength(1);
});
