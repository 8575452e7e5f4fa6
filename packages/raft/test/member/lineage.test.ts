import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { digestAfter, digestStore } from '../../src/apply/store-digest.ts';
import { Lineage, sumWith } from '../../src/state-machine/lineage.ts';
import { SPACE } from '../../src/state-machine/store-keys.ts';
import { bytes } from './machine.ts';

const SEED = 1_000;
const REMEMBERED = 2 ** 14;
const fresh = (index = 0) => new Lineage(new MemoryStore(), index, SEED);

async function stored(lineage: Lineage, index: number, change = (value: Uint8Array) => value) {
  const store = new MemoryStore();
  const records: [Uint8Array, Uint8Array][] = [];
  lineage.write(index, { putRecord: (...record: never) => records.push(record) } as never);
  await store.write(records.map(([key, value]) => ({ type: 'put', key, value: change(value) })));
  return store;
}

describe('a checksum', () => {
  it('covers the initial state, and the place and outcome of each command', () => {
    const sums = [sumWith(0, 1, 5), sumWith(1, 1, 5), sumWith(0, 2, 5), sumWith(0, 1, 6)];
    expect(new Set(sums).size).toBe(4);
    expect(fresh().sumAt(0)).toBe(SEED);
  });

  it('is known for each recent entry, also after it has been adopted, and for no older one', () => {
    const lineage = fresh();
    const sums = [SEED];
    const addAt = (index: number) => {
      while (sums.length < index) sums.push(sums.at(-1)!);
      sums.push(sumWith(sums.at(-1)!, index, index));
      lineage.add(index, index);
    };
    const check = (from: number, to = sums.length) => {
      const known = sums.slice(from, to).map((_, at) => lineage.sumAt(from + at));
      expect(known).toEqual(sums.slice(from, to));
    };
    for (const index of [2, 3, 6]) addAt(index);
    check(0);
    lineage.adopt(4, -2_000);
    for (const at of sums.keys()) sums[at] = (sums[at]! - 2_000) >>> 0;
    for (const index of [7, 9]) addAt(index);
    check(0);
    expect([lineage.origin, lineage.sumAt(20)]).toEqual([4, sums[9]]);
    addAt(REMEMBERED + 5);
    expect(lineage.sumAt(4)).toBeUndefined();
    check(5, 12);
    check(REMEMBERED - 1);
  });

  it('is unknown before its restart from a digest', () => {
    const lineage = fresh(3);
    lineage.add(4, 1);
    lineage.adopt(2, 77);
    lineage.restart(6, 500);
    lineage.add(8, 1);
    const sums = [5, 6, 7, 8].map((index) => lineage.sumAt(index));
    expect([lineage.origin, ...sums]).toEqual([0, undefined, 500, 500, sumWith(500, 8, 1)]);
  });

  it('is needed until an effect has replaced the state', () => {
    const lineage = fresh();
    expect([lineage.isExecuting, lineage.hasOnlyEffects]).toEqual([false, false]);
    lineage.add(1, 1);
    lineage.head = { term: 1, serial: 1 };
    expect([lineage.isExecuting, lineage.hasOnlyEffects]).toEqual([true, false]);
    lineage.forgetCommands();
    expect([lineage.hasOnlyEffects, lineage.sumAt(1)]).toEqual([true, undefined]);
  });
});

describe('a stored lineage', () => {
  it('continues after a restart', async () => {
    const before = fresh(2);
    before.add(4, 9);
    before.head = { term: 3, serial: 8 };
    const after = new Lineage(await stored(before, 6), 6, 0);
    const head = { term: 3, serial: 8 };
    expect(after).toMatchObject({ origin: 2, lastCommand: 4, head, hasSkippedEffects: false });
    const sum = before.sumAt(4);
    expect([3, 4, 5, 6].map((index) => after.sumAt(index))).toEqual([undefined, sum, sum, sum]);
  });

  it('has the session that 0.7.0 requires for it, and a buffer of its own', () => {
    const records: Uint8Array[][] = [];
    const changes = { putRecord: (...record: Uint8Array[]) => records.push(record) } as never;
    const lineage = fresh();
    for (const index of [1, 2]) lineage.write(index, changes);
    expect(records.map(([key]) => key![0])).toEqual([SPACE.session, SPACE.answer, SPACE.answer]);
    expect(records[1]![1]).not.toEqual(records[2]![1]);
  });

  it('starts over if 0.7.0 has applied entries since, and shows whether that skipped effects', async () => {
    const before = fresh();
    before.add(4, 9);
    const afterCommands = new Lineage(await stored(before, 6), 9, SEED);
    expect(afterCommands).toMatchObject({ origin: 9, lastCommand: 9, hasSkippedEffects: false });
    expect(afterCommands.sumAt(9)).toBe(0);
    const executing = Object.assign(fresh(), { head: { term: 1, serial: 1 } });
    expect(new Lineage(await stored(executing, 6), 9, 0).hasSkippedEffects).toBe(true);
  });

  it('is refused if it has another format or length', async () => {
    for (const change of [(v: Uint8Array) => v.with(0, 2), (v: Uint8Array) => v.slice(0, -1)]) {
      const store = await stored(fresh(), 1, change);
      expect(() => new Lineage(store, 1, 0)).toThrow(/later version/);
    }
  });
});

describe('the digest of a store', () => {
  async function storeOf(entries: Record<string, string>) {
    const store = new MemoryStore();
    for (const [key, value] of Object.entries(entries))
      await store.write([{ type: 'put', key: bytes(key), value: bytes(value) }]);
    return store;
  }
  const digestOf = async (entries: Record<string, string>) =>
    digestStore(await storeOf(entries), new ManualClock());

  it('differs with any key or value', async () => {
    const states = [{}, { a: '' }, { a: '1' }, { b: '1' }, { a: '1', b: '2' }, { a: '2', b: '1' }];
    const digests = await Promise.all(states.map((state) => digestOf(state as never)));
    expect(new Set(digests).size).toBe(states.length);
  });

  it('can be brought up to date with a batch, whose sessions do not count', async () => {
    const before = { a: '1', b: '2', c: '3' };
    const key = (name: string, space: number = SPACE.user) => Uint8Array.of(space, ...bytes(name));
    const digest = digestAfter(await digestOf(before), await storeOf(before), [
      { type: 'put', key: key('a'), value: bytes('9') },
      { type: 'delete', key: key('b') },
      { type: 'put', key: key('d'), value: bytes('4') },
      { type: 'put', key: key('e', SPACE.session), value: bytes('5') },
    ]);
    expect(digest).toBe(await digestOf({ a: '9', c: '3', d: '4' }));
  });

  it('lets timers run between the slices of a large store', async () => {
    const clock = new ManualClock();
    const large = 'x'.repeat(2 ** 17);
    const digest = digestStore(await storeOf({ a: large, b: '1', c: '2' }), clock);
    expect(clock.pendingTimers).toBe(1);
    clock.advance(0);
    expect(await digest).toBeGreaterThan(0);
  });
});
