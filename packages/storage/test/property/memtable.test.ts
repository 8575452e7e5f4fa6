/** The memtable under runs of inserts that are long enough to leave nodes pending. */
import { describe, expect, it } from 'vitest';
import { compareBytes } from '../../src/bytes.ts';
import type { Cursor } from '../../src/engine/cursor.ts';
import { ABSENT, Memtable } from '../../src/engine/memtable.ts';
import { RangeCopier } from '../../src/engine/range-copier.ts';

/** Returns a function that draws whole numbers below its argument. */
function seeded(seed: number): (bound: number) => number {
  let state = seed * 7919;
  return (bound) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % bound;
  };
}

/** Keys that repeat, tie in many bytes, extend each other, and differ only in trailing zeros. */
function drawKey(below: (bound: number) => number, prefixBytes: number): Uint8Array {
  const start = prefixBytes + below(3) * 9;
  const key = new Uint8Array(start + 1 + below(6)).fill(7, 0, start);
  for (let at = start; at < key.length; at += 1) key[at] = [0, 0, 1, 0x80, 0xff][below(5)]!;
  return key;
}

function sequencesFrom(cursor: Cursor): number[] {
  const sequences: number[] = [];
  for (; cursor.valid; cursor.next()) sequences.push(cursor.sequence);
  return sequences;
}

/** A memtable, and its keys at the index of their sequences. */
function modelled(seed: number) {
  const below = seeded(seed);
  const memtable = new Memtable(0, 1 << 16);
  const keys: Uint8Array[] = [];
  const insert = (count: number, prefixBytes: number): void => {
    for (let i = 0; i < count; i += 1) {
      keys.push(drawKey(below, prefixBytes));
      memtable.insert(keys.length - 1, keys.at(-1)!, i % 5 === 0 ? undefined : keys[0]);
    }
  };
  const sorted = (): number[] =>
    [...keys.keys()].sort((a, b) => compareBytes(keys[a]!, keys[b]!) || b - a);
  return { memtable, keys, insert, sorted };
}

describe('a memtable', () => {
  it.each([
    ['of one pending node', [257, 258, 259]],
    ['of several lengths', [300, 5, 900, 400]],
    ['beyond the limit of pending nodes', [34_000]],
  ])('keeps every version in order after runs %s', (_, runs) => {
    const { memtable, keys, insert, sorted } = modelled(runs.length);
    for (const [index, run] of runs.entries()) {
      insert(run, 8 - 2 * index);
      // Shortens the common prefix while nodes are pending.
      if (index === 2) insert(20, 3);
      const cursor = memtable.cursor();
      cursor.first();
      expect(sequencesFrom(cursor).join()).toBe(sorted().join());
    }
    // A search uses the upper levels, which a scan does not.
    const lost = keys.filter((key, sequence) => {
      const node = memtable.find(key, sequence);
      return node === ABSENT || memtable.sequenceOf(node) !== sequence;
    });
    expect(lost).toEqual([]);
  });

  it('shows pending nodes to whichever read comes first', () => {
    const { memtable, keys, insert, sorted } = modelled(4);
    const open = memtable.cursor();
    insert(400, 2);
    expect(memtable.sequenceOf(memtable.find(keys[399]!, 399))).toBe(399);
    insert(400, 2);
    const largest = new Uint8Array(12).fill(0xff).fill(7, 0, 2);
    memtable.insert(keys.push(largest) - 1, largest, undefined);
    expect(memtable.lastKey()).toEqual(largest);
    open.first();
    const position = open.sequence;
    insert(400, 2);
    const order = sorted();
    expect(sequencesFrom(open)).toEqual(order.slice(order.indexOf(position)));
  });
});

describe('a range copier', () => {
  it('copies exactly the range, also bytes that are NaN when read as doubles', () => {
    const below = seeded(5);
    const draw = (): Uint8Array =>
      Uint8Array.from({ length: 700 }, () => [0x7f, 0xf1, 0xff, below(256)][below(4)]!).subarray(3);
    const sources = [draw(), draw()];
    const copier = new RangeCopier();
    for (let length = 0; length < 300; length += 1) {
      const source = sources[(length >> 6) % 2]!;
      const [start, at] = [below(300), below(20)];
      const target = new Uint8Array(330).subarray(1);
      const expected = target.slice();
      expected.set(source.subarray(start, start + length), at);
      copier.copy(source, start, start + length, target, at);
      expect(Buffer.compare(target, expected)).toBe(0);
    }
  });
});

it('lookups agree with a map while the hash index is built, kept, outgrown and rebuilt', () => {
  const memtable = new Memtable(1, 1024);
  const versions = new Map<number, number[]>();
  const keyOf = (id: number): Uint8Array => Uint8Array.of(7, id & 0xff, id >> 8);
  const below = seeded(1);
  const draws = Array.from({ length: 12_000 }, () => below(5_000));
  for (const [i, id] of draws.entries()) {
    const sequence = i + 1;
    memtable.insert(sequence, keyOf(id), Uint8Array.of(1));
    versions.set(id, [...(versions.get(id) ?? []), sequence]);
    // Runs of inserts without a read leave nodes pending, and fill the index.
    if (i % 1_500 >= 700) continue;
    const [sought, at] = [draws[(i * 31) % draws.length]!, i % 3 ? sequence : sequence >> 1];
    const node = memtable.find(keyOf(sought), at);
    const found = node === ABSENT ? undefined : memtable.sequenceOf(node);
    expect(found).toBe(versions.get(sought)?.findLast((each) => each <= at));
  }
});
