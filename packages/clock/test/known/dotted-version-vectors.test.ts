/** The cases of Riak's dotted version vectors, for sets of siblings and for single versions. */
import { describe, expect, it } from 'vitest';
import {
  DottedVersionVector,
  type SiblingEntry,
  SiblingSet,
  VersionVector,
} from '../../src/index.ts';

type Entries = Record<string, readonly [counter: number, ...values: string[]]>;

const nothing = new VersionVector();
const empty = SiblingSet.empty<string>();

function set(entries: Entries): SiblingSet<string> {
  const list = Object.entries(entries).map(
    ([id, [counter, ...values]]): SiblingEntry<string> => ({ id, counter, values }),
  );
  return SiblingSet.from(list);
}

describe('a set of siblings agrees with dvvset.erl', () => {
  const a0 = empty.write('a', 'v1', nothing);
  const a1 = a0.write('a', 'v2', a0.join());
  const a2 = a1.write('b', 'v3', a1.join());
  const a3 = a1.write('b', 'v4', a0.join());
  const a4 = a1.write('a', 'v5', a0.join());

  it('on the state after each write', () => {
    expect(a0).toEqual(set({ a: [1, 'v1'] }));
    expect(a0.join().toJSON()).toEqual({ a: 1 });
    expect(a1).toEqual(set({ a: [2, 'v2'] }));
    expect(a2).toEqual(set({ a: [2], b: [1, 'v3'] }));
    expect(a3).toEqual(set({ a: [2, 'v2'], b: [1, 'v4'] }));
    expect(a4).toEqual(set({ a: [3, 'v5', 'v2'] }));
  });

  it('in keeping a blind write when another that was read is replaced', () => {
    const first = empty.write('a', 'v1', nothing);
    const second = first.write('a', 'v2', nothing);
    expect(second).toEqual(set({ a: [2, 'v2', 'v1'] }));
    expect(second.write('a', 'v3', first.join())).toEqual(set({ a: [3, 'v3', 'v2'] }));
  });

  it.each<[Entries, Entries, Entries]>([
    [{ a: [1] }, { a: [2, 'v2', 'v1'] }, { a: [2, 'v2'] }],
    [{ x: [1] }, { a: [1, 'v1'] }, { a: [1, 'v1'], x: [1] }],
    [{ a: [1, 'v1'] }, { b: [1, 'v2'] }, { a: [1, 'v1'], b: [1, 'v2'] }],
  ])('on the merge of two sets, in both orders: %j', (one, other, together) => {
    expect(set(one).sync(set(other))).toEqual(set(together));
    expect(set(other).sync(set(one))).toEqual(set(together));
  });

  it('in the order of sets: read is before, the same context is concurrent', () => {
    expect(a0.compare(a1)).toBe('before');
    expect(a2.compare(a1)).toBe('after');
    expect(a2.compare(a1.write('c', 'v6', a1.join()))).toBe('concurrent');
    for (const one of [a0, a1, a2, a3, a4]) expect(one.compare(one)).toBe('equal');
  });

  it('on the commutativity of merges within one run', () => {
    for (const run of [
      [a0, a1, a2],
      [a0, a1, a3, a4],
    ])
      for (const one of run)
        for (const other of run) expect(one.sync(other)).toEqual(other.sync(one));
  });
});

describe('a single version agrees with dvv.erl', () => {
  const write = (id: string, client?: DottedVersionVector, server = client) =>
    DottedVersionVector.write(id, client?.join() ?? nothing, server);

  it('in dots and contexts, and in which version replaces which', () => {
    const c1 = write('a');
    const c2 = write('a', c1);
    expect(c1.toJSON()).toEqual({ dot: { id: 'a', counter: 1 }, context: {} });
    expect(c2.toJSON()).toEqual({ dot: { id: 'a', counter: 2 }, context: { a: 1 } });
    const c7 = write('a', write('a', c2));
    expect(c7.toJSON()).toEqual({ dot: { id: 'a', counter: 4 }, context: { a: 3 } });
    const c8a = write('b', c7);
    expect(c8a.toJSON()).toEqual({ dot: { id: 'b', counter: 1 }, context: { a: 4 } });
    const c8b = write('b', c7, c8a);
    expect(c8b.toJSON()).toEqual({ dot: { id: 'b', counter: 2 }, context: { a: 4 } });
    expect(c8a.compare(c8b)).toBe('concurrent');
    const blind = write('b', undefined, c8a);
    expect(blind.toJSON()).toEqual({ dot: { id: 'b', counter: 2 }, context: {} });
    expect([c1.compare(c2), c8a.compare(c7), c7.compare(c7)]).toEqual(['before', 'after', 'equal']);
  });
});
