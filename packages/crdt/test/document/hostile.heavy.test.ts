import { seededRandom } from '@ds/sim';
import { describe, expect, it } from 'vitest';
import { updateOf } from '../../src/document/changes/update.ts';
import { ERASE, WRITE } from '../../src/document/history/operation.ts';
import {
  CrdtError,
  counter,
  Document,
  list,
  map,
  pruning,
  richText,
  set,
} from '../../src/document.ts';
import { Stranger } from './adversarial-commits.ts';

const inner = {
  title: '',
  count: counter(),
  note: richText({ bold: 'expand' }),
  set: set(),
  items: list(''),
};
const schema = { ...inner, map: map(inner), items: list(inner) };

function open(replica: number): Document<typeof schema> {
  return new Document({ replica, schema });
}

/** Exceeds the argument limit of a function call. */
const MANY = 200_000;
/** The tag byte of the empty string. */
const EMPTY = 16;

const repeated = (bytes: readonly number[]): number[] =>
  Array.from({ length: MANY * bytes.length }, (_, at) => bytes[at % bytes.length] as number);

/** Encodes a varint. */
function lengthOf(value: number): number[] {
  return value < 128 ? [value] : [128 + (value % 128), ...lengthOf(Math.floor(value / 128))];
}

function commitOf(bytes: readonly number[]): Uint8Array {
  return updateOf(Uint8Array.from(bytes));
}

/** Applies an update. Returns the error code if it is rejected. */
function tell(document: Document<typeof schema>, update: Uint8Array): string | undefined {
  try {
    document.apply(update);
    return undefined;
  } catch (error) {
    if (error instanceof CrdtError) return error.code;
    throw error;
  }
}

function shuffled<Of>(values: readonly Of[], random: () => number): Of[] {
  return values
    .map((value) => [random(), value] as const)
    .sort(([a], [b]) => a - b)
    .map(([, value]) => value);
}

/** Applies the updates in random order. Returns the value and the rejected updates. */
function heard(updates: readonly Uint8Array[], random: () => number): string {
  const document = open(99);
  const refused = new Set<Uint8Array>();
  for (const update of shuffled([...updates, ...updates], random)) {
    if (tell(document, update) !== undefined) refused.add(update);
    // Intermediate reads must not affect the result.
    if (random() < 0.1) JSON.stringify(document.value);
  }
  const numbers = updates.flatMap((update, index) => (refused.has(update) ? [index] : []));
  return JSON.stringify([
    document.value,
    [...document.version()].sort(),
    numbers,
    document.pending,
  ]);
}

describe('an adversarial update', () => {
  it('has the same effect on every replica, in any order', () => {
    const nothing = JSON.stringify(open(99).value);
    let shown = 0;
    for (let seed = 0; seed < 300; seed += 1) {
      const random = seededRandom(seed, 'strangers');
      const strangers = [1, 2, 3].map((replica) => new Stranger(replica, random));
      const updates: Uint8Array[] = [];
      for (let step = 0; step < 20; step += 1) {
        const stranger = strangers[Math.floor(random() * 3)] as Stranger;
        updates.push(stranger.commit());
        if (random() < 0.5) for (const update of updates) stranger.apply(update);
      }
      const first = heard(updates, random);
      for (let copy = 0; copy < 3; copy += 1) {
        expect(heard(updates, random), `seed ${seed}`).toBe(first);
      }
      if (!first.startsWith(`[${nothing}`)) shown += 1;
    }
    expect(shown).toBeGreaterThan(200);
  });

  it('is rejected by every replica or by none when it is corrupt', () => {
    const refusals = new Set<string>();
    for (let seed = 0; seed < 400; seed += 1) {
      const random = seededRandom(seed, 'damage');
      const below = (count: number): number => Math.floor(random() * count);
      const [a, b] = [open(1), open(2)];
      const updates = Array.from({ length: 6 }, (_, step) => {
        const author = step % 2 === 0 ? a : b;
        const update = author.change(({ items, title, map: entries, note }) => {
          items.insert(below(items.length + 1), { title: `${step}`, note: 'word' });
          note.insert(below(note.length + 1), title);
          entries.getOrInsert('ab'[below(2)] as string).count.add(step);
          if (items.length > 1) items.move(0, items.length - 1);
        });
        (author === a ? b : a).apply(update);
        return update;
      });
      const damaged = updates[below(6)] as Uint8Array;
      // Corrupt only bytes after the length and the id, so that it remains one commit.
      damaged[4 + below(damaged.length - 4)] = below(256);
      const codes = [0, 1].map(() => {
        const document = open(9);
        const told = updates.map((update) => tell(document, update));
        return [told.join(), JSON.stringify(document.value)];
      });
      expect(codes[0]).toEqual(codes[1]);
      const inOrders = [0, 1, 2].map(() => heard(updates, random));
      const isTaken = codes[0]?.[0]?.includes('TAKEN');
      if (!isTaken) expect(new Set(inOrders).size, `seed ${seed}`).toBe(1);
      for (const code of (codes[0]?.[0] ?? '').split(',')) refusals.add(code);
    }
    expect([...refusals]).toContain('CRDT_MALFORMED');
  });

  it.each([
    ['fields', commitOf([1, 0, 1, ...lengthOf(MANY), ...repeated([EMPTY]), WRITE, 0, 0, 0])],
    ['ranges', commitOf([1, 0, 0, ERASE, ...lengthOf(MANY), ...repeated([5, 0, 1])])],
  ])('may list more %s than the argument limit', (_, update) => {
    const options = { replica: 3, schema, pruning, maxUndoSteps: 1 };
    const document = new Document(options);
    document.apply(open(2).change(({ items }) => items.push({ title: 'milk' })));
    expect(tell(document, update)).toBeUndefined();
    for (const title of 'abc') document.change(({ items }) => items.push({ title }));
    expect(document.prune(new Map())).toBeGreaterThan(0);
    expect(Document.load(document.save(), options).value).toEqual(document.value);
  });

  it('takes memory bounded by its size and by the limit', () => {
    const document = new Document({ replica: 1, schema, maxPendingBytes: 1000 });
    const other = open(2);
    other.change(({ note }) => note.insert(0, 'x'));
    const late = Array.from({ length: 30 }, (_, index) =>
      other.change(({ note }) => note.insert(0, `${index}`)),
    );
    expect(late.map((update) => tell(document, update))).toContain('CRDT_LIMIT');
    document.apply(other.updateSince(document.version()));
    expect(document.value).toEqual(other.value);
    expect(document.pending).toBe(0);
  });
});
