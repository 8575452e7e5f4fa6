/** An untrusted update or saved text is either applied or rejected with a code. */

import { simulation } from '@ds/sim/vitest';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type CharacterRun, CrdtError, pruning, Text } from '../../src/index.ts';
import { BaseSnapshot, readBase, type SnapshotContent } from '../../src/text/base-snapshot.ts';
import { isTakenEverywhere } from './adversarial-updates.ts';

function document(): Text {
  const a = new Text({ replica: 1 });
  const b = new Text({ replica: 300 });
  a.insert(0, 'The quick brown fox jumps over the lazy dog. The quick brown fox sleeps.');
  b.insert(0, 'π 🙂 \ud800 lone');
  a.apply(b.updateSince());
  a.delete(4, 6);
  b.delete(0, 2);
  b.insert(3, '\u4e2d\u6587');
  a.apply(b.updateSince(a.version()));
  return a;
}

/** Returns a text with partly pruned history. */
function prunedText(): Text {
  const [a, b] = [7, 300].map((replica) => new Text({ replica, pruning })) as [Text, Text];
  a.apply(document().updateSince());
  b.apply(a.updateSince());
  a.insert(3, 'typed by a, ');
  b.apply(a.updateSince(b.version()));
  b.delete(1, 9);
  a.apply(b.updateSince(a.version()));
  expect(a.prune(new Map([[300, b.version()]]))).toBeGreaterThan(90);
  a.insert(0, 'since then: ');
  b.delete(5, 1);
  a.apply(b.updateSince(a.version()));
  return a;
}

const kinds = [
  ['an unpruned text', document],
  ['a pruned text', prunedText],
] as const;

/** Runs `act`. Returns true if it was rejected with a proper error. */
function refused(act: () => unknown): boolean {
  try {
    act();
    return false;
  } catch (error) {
    expect(error).toBeInstanceOf(CrdtError);
    return true;
  }
}

/** Asserts that a text can still be edited, anchored, saved and synced. */
function isSound(text: Text): void {
  text.insert(text.length, '!');
  if (text.length > 1) text.delete(0);
  const follower = new Text({ replica: 4_000_000_000, pruning });
  follower.apply(text.updateSince());
  expect(follower.toString()).toBe(text.toString());
  const { length } = text;
  expect(text.charactersAt(0, length).reduce((sum, { count }) => sum + count, 0)).toBe(length);
}

describe('an update that one replica accepts', () => {
  simulation(
    'is accepted by all in any order, and they can still edit, save and load',
    { seeds: 1500 },
    async (seed) => {
      const verdict = isTakenEverywhere(seed);
      if (verdict !== undefined) throw new Error(verdict);
    },
  );

  it('may contain thousands of concurrent writers', () => {
    const writers = Array.from({ length: 2000 }, (_, index) => new Text({ replica: 1000 + index }));
    const message = Buffer.concat(writers.map((writer) => writer.insert(0, '.')));
    const [alice, bob] = [new Text({ replica: 1 }), new Text({ replica: 2 })];
    alice.apply(message);
    bob.apply(message);
    bob.apply(alice.insert(0, 'Alice writes on. '));
    alice.apply(bob.insert(0, 'Bob writes on. '));
    expect(`${alice}`).toBe(`Bob writes on. Alice writes on. ${'.'.repeat(2000)}`);
    // Only the first edit after the merge lists them all as parents.
    expect(alice.insert(0, '!').length).toBeLessThan(10);
    bob.apply(alice.updateSince(bob.version()));
    const later = Text.load(bob.save(), { replica: 3 });
    const newcomer = new Text({ replica: 4 });
    newcomer.apply(later.updateSince());
    newcomer.apply(later.insert(0, '>'));
    expect(`${newcomer}`).toBe(`>${alice}`);
  });
});

describe('hostile bytes', () => {
  it.each(kinds)(
    'a corrupted update of %s is applied or rejected without harm',
    async (_, make) => {
      const update = make().updateSince();
      const change = fc.record({ at: fc.nat(update.length - 1), value: fc.nat(255) });
      await fc.assert(
        fc.property(fc.array(change, { minLength: 1, maxLength: 4 }), fc.nat(9), (changes, cut) => {
          const bytes = update.slice(0, update.length - cut);
          for (const { at, value } of changes) bytes[at] = value;
          const text = new Text({ replica: 9, pruning });
          refused(() => text.apply(bytes));
          isSound(text);
        }),
        { numRuns: 2000 },
      );
    },
  );

  it('random bytes cause no harm as an update or as a saved text', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
        const text = new Text({ replica: 9, pruning });
        refused(() => text.apply(bytes));
        // Also as the payload of a base snapshot.
        refused(() => text.apply(Uint8Array.of(0xc0, bytes.length, ...bytes)));
        isSound(text);
        refused(() => Text.load(bytes, { replica: 1 }));
      }),
      { numRuns: 2000 },
    );
  });

  it.each(kinds)('any flipped bit in the saved form of %s is detected on load', (_, make) => {
    const archive = make().save();
    for (let bit = 0; bit < archive.length * 8; bit += 1) {
      const damaged = archive.slice();
      damaged[bit >> 3] = (damaged[bit >> 3] as number) ^ (1 << (bit & 7));
      expect(refused(() => Text.load(damaged, { replica: 1, pruning }))).toBe(true);
    }
  });

  it.each(kinds)('any truncation of the saved form of %s is detected on load', (_, make) => {
    const archive = make().save();
    for (let length = 0; length < archive.length; length += 1) {
      expect(refused(() => Text.load(archive.subarray(0, length), { replica: 1, pruning }))).toBe(
        true,
      );
    }
  });

  it('an invalid base snapshot is rejected atomically', () => {
    const replicas = [
      { replica: 1, count: 3, end: 3 },
      { replica: 2, count: 2, end: 0 },
    ];
    const right = {
      replicas,
      lastReplica: 2,
      text: 'abcd',
      characters: [
        { replica: 1, sequence: 0, count: 3 },
        { replica: 2, sequence: 1, count: 1 },
      ],
    };
    const base = new BaseSnapshot(right);
    expect(readBase(base.bytes()).bytes()).toEqual(base.bytes());
    const [ofOne] = right.characters as [CharacterRun];
    const wrong: Partial<SnapshotContent>[] = [
      { text: 'abc' },
      { text: 'abcde' },
      { lastReplica: 3 },
      { replicas: [...replicas, { replica: 1, count: 1, end: 0 }] },
      { characters: [ofOne, { replica: 2, sequence: 2, count: 1 }] },
      { characters: [ofOne, { replica: 3, sequence: 0, count: 1 }] },
      { characters: [ofOne, { replica: 1, sequence: 2, count: 1 }] },
    ];
    for (const change of wrong)
      expect(refused(() => new BaseSnapshot({ ...right, ...change }))).toBe(true);
  });

  it('early updates are buffered up to the limit, and rejected beyond it', () => {
    const author = new Text({ replica: 1 });
    const updates = Array.from({ length: 200 }, (_, index) => author.insert(index, 'x'));
    const reader = new Text({ replica: 2, maxPendingBytes: 1000 });
    const late = updates.slice(1);
    const taken = late.filter((update) => !refused(() => reader.apply(update)));
    expect(taken.length).toBe(reader.pending);
    expect(reader.pending).toBeLessThan(20);
    reader.apply(author.updateSince(reader.version()));
    expect(reader.toString()).toBe(author.toString());
    expect(reader.pending).toBe(0);
  });

  it('the buffer is freed once the dependencies arrive', () => {
    const author = new Text({ replica: 1 });
    const reader = new Text({ replica: 2, maxPendingBytes: 200 });
    for (let round = 0; round < 20; round += 1) {
      const [first, second] = [author.insert(0, 'a'), author.insert(0, 'b')];
      reader.apply(second);
      reader.apply(first);
    }
    expect(reader.toString()).toBe(author.toString());
  });

  it('updates in reverse order, each twice, end in the same text', () => {
    const source = document();
    const author = new Text({ replica: 5 });
    author.apply(source.updateSince());
    const updates = [source.updateSince()];
    for (let index = 0; index < 300; index += 1) {
      updates.push(index % 5 === 4 ? author.delete(index % 7) : author.insert(index % 50, 'ab'));
    }
    const reader = new Text({ replica: 6 });
    for (const update of updates.toReversed()) {
      reader.apply(update);
      reader.apply(update);
    }
    expect(reader.toString()).toBe(author.toString());
    expect(reader.pending).toBe(0);
  });
});
