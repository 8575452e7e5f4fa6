import { describe, expect, it } from 'vitest';
import { Document, text } from '../../src/document.ts';

const schema = { mood: text() };

describe('a text that is set', () => {
  // The first begin with the same half of a character, the last end with the same one.
  it.each([
    ['😀', '😁', '😂'],
    ['so 😀!', 'so 😁!', 'so 😂!'],
    ['\u{1f600}', '\u{1fa00}', '\u{1fe00}'],
  ])('by two at once from %s to %s and %s holds whole characters', (before, one, other) => {
    const [a, b] = [1, 2].map((replica) => new Document({ replica, schema })) as [Doc, Doc];
    b.apply(a.change((draft) => draft.mood.set(before)));
    const [fromA, fromB] = [a, b].map((each, nth) =>
      each.change((draft) => draft.mood.set(nth === 0 ? one : other)),
    ) as [Uint8Array, Uint8Array];
    a.apply(fromB);
    b.apply(fromA);
    expect(a.value.mood).toBe(b.value.mood);
    expect(a.value.mood.isWellFormed()).toBe(true);
  });
});

type Doc = Document<typeof schema>;
