import { describe, expect, it } from 'vitest';
import { Document, text } from '../../src/document.ts';

const schema = { mood: text() };

describe('a text that is set', () => {
  // The first cases share a high surrogate, and the last ones a low surrogate.
  it.each([
    ['😀', '😁', '😂'],
    ['so 😀!', 'so 😁!', 'so 😂!'],
    ['\u{1f600}', '\u{1fa00}', '\u{1fe00}'],
  ])('concurrently from %s to %s and %s keeps surrogate pairs intact', (before, one, other) => {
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
