import { describe, expect, it } from 'vitest';
import { Document, richText } from '../../src/document.ts';

const schema = { note: richText({ bold: 'expand', link: 'none' }) };

type Doc = Document<typeof schema>;

/** Returns two replicas of one text. */
function pair(text: string): readonly [Doc, Doc] {
  const [a, b] = [1, 2].map((replica) => new Document({ replica, schema })) as [Doc, Doc];
  b.apply(a.change(({ note }) => note.insert(0, text)));
  return [a, b];
}

function meet(a: Doc, b: Doc): void {
  a.apply(b.updateSince(a.version()));
  b.apply(a.updateSince(b.version()));
  expect(a.value).toEqual(b.value);
}

/** Renders bold text in asterisks and links in brackets. */
function show({ value }: Doc): string {
  return value.note
    .map(({ text, marks }) => {
      const linked = marks.link === undefined ? text : `[${text}]`;
      return marks.bold === undefined ? linked : `*${linked}*`;
    })
    .join('');
}

describe('a mark', () => {
  it('covers text inserted inside it, and at its end if it expands', () => {
    const [a, b] = pair('one two three');
    a.change(({ note }) => note.mark(4, 3, 'bold'));
    b.change(({ note }) => note.insert(5, 'hree and t'));
    meet(a, b);
    expect(show(a)).toBe('one *three and two* three');
    a.change(({ note }) => note.insert(17, '!'));
    b.change(({ note }) => note.insert(4, '('));
    meet(a, b);
    expect(show(a)).toBe('one (*three and two!* three');
  });

  it('does not cover text at its end if it does not expand', () => {
    const [a] = pair('see here now');
    a.change(({ note }) => note.mark(4, 4, 'link', 'https://example.org'));
    a.change(({ note }) => {
      note.insert(8, ',');
      note.insert(4, 'it ');
    });
    expect(show(a)).toBe('see it [here], now');
    expect(a.value.note[1]?.marks).toEqual({ link: 'https://example.org' });
  });

  it('covers the union of concurrently marked ranges', () => {
    const [a, b] = pair('one two three');
    a.change(({ note }) => note.mark(0, 7, 'bold'));
    b.change(({ note }) => note.mark(4, 9, 'bold'));
    meet(a, b);
    expect(show(a)).toBe('*one two three*');
    b.undo();
    meet(a, b);
    expect(show(a)).toBe('*one two* three');
  });

  it('can be removed from a subrange, and restored by undo', () => {
    const [a, b] = pair('one two three');
    a.change(({ note }) => note.mark(0, 13, 'bold'));
    meet(a, b);
    b.change(({ note }) => note.mark(4, 3, 'bold', null));
    b.change(({ note }) => note.insert(7, '!'), { mergeUndo: true });
    meet(a, b);
    expect(show(a)).toBe('*one *two!* three*');
    b.undo();
    meet(a, b);
    expect(show(a)).toBe('*one two three*');
  });

  it('is rejected for invalid arguments', () => {
    const [a] = pair('one');
    const change = (edit: (note: { mark(...all: unknown[]): void }) => void) => () =>
      a.change(({ note }) => edit(note as never));
    expect(change((note) => note.mark(0, 4, 'bold'))).toThrow('the count');
    expect(change((note) => note.mark(0, 3, 'italic'))).toThrow('"bold" or "link"');
    expect(change((note) => note.mark(0, 3, 'link', () => {}))).toThrow('plain data');
    expect(change((note) => note.mark(0, 3, 'link', undefined))).toThrow('got undefined');
    expect(() => richText({ bold: true as never })).toThrow('"expand" or "none"');
  });
});

it('a rich text keeps the identity of unchanged spans', () => {
  const [a] = pair('one two three');
  a.change(({ note }) => note.mark(4, 3, 'bold'));
  const before = a.value;
  a.change(({ note }) => note.insert(13, '!'));
  expect(a.value.note[1]).toBe(before.note[1]);
  a.change(({ note }) => note.delete(13));
  a.change(({ note }) => note.mark(4, 3, 'bold'));
  expect(a.value.note).toEqual(before.note);
  const now = a.value;
  a.change(({ note }) => note.mark(4, 3, 'bold'));
  expect(a.value).toBe(now);
});

it('a rich text can be assigned spans, and keeps its unchanged characters', () => {
  const [a, b] = pair('one two three');
  a.change(({ note }) => {
    note.mark(0, 7, 'bold');
    note.mark(4, 9, 'link', 'x.example');
  });
  const copy = new Document({ replica: 3, schema });
  copy.change((draft) => Object.assign(draft, { note: a.value.note }));
  expect(copy.value).toEqual(a.value);
  const spans = [
    { text: 'one ', marks: {} },
    { text: 'or three', marks: { bold: true } },
  ];
  b.change(({ note }) => note.insert(13, '!'));
  a.change((draft) => Object.assign(draft, { note: spans }));
  expect(a.value.note).toEqual(spans);
  meet(a, b);
  expect(a.value.note.map(({ text }) => text).join('')).toBe('one or three!');
  for (const wrong of [['one'], [{ text: 'one' }], [{ text: 1, marks: {} }], null]) {
    const set = () => a.change((draft) => Object.assign(draft, { note: wrong }));
    expect(set).toThrow('note must be a string, or an array of { text, marks }');
  }
});

describe('after characters of a link were deleted', () => {
  it.each([
    ['its end', 7, 1, 'see [her]++ now'],
    ['its start', 4, 1, 'see ++[ere] now'],
    ['all of it', 4, 4, 'see ++ now'],
    ['its middle', 5, 2, 'see [h++e] now'],
  ])('text typed in place of %s is linked only inside the link', (_, position, count, expected) => {
    const [a, b] = pair('see here now');
    a.change(({ note }) => note.mark(4, 4, 'link', '/docs'));
    a.change(({ note }) => note.delete(position, count));
    meet(a, b);
    b.change(({ note }) => note.insert(position, '+'));
    b.change(({ note }) => note.insert(position + 1, '+'));
    meet(a, b);
    expect(show(a)).toBe(expected);
  });
});

it('marks of one family overlap, and are removed and copied individually', () => {
  const schema = { note: richText({ 'comment:*': 'none' }) };
  const [a, b] = [new Document({ replica: 1, schema }), new Document({ replica: 2, schema })];
  b.apply(a.change(({ note }) => note.insert(0, 'abc')));
  const first = a.change(({ note }) => note.mark(0, 2, 'comment:x', 'Why?'));
  a.apply(b.change(({ note }) => note.mark(1, 2, 'comment:y')));
  b.apply(first);
  expect(b.value).toEqual(a.value);
  expect(a.value.note).toEqual([
    { text: 'a', marks: { 'comment:x': 'Why?' } },
    { text: 'b', marks: { 'comment:x': 'Why?', 'comment:y': true } },
    { text: 'c', marks: { 'comment:y': true } },
  ]);
  a.change(({ note }) => note.mark(0, 3, 'comment:x', null));
  expect(a.value.note).toEqual([
    { text: 'a', marks: {} },
    { text: 'bc', marks: { 'comment:y': true } },
  ]);
  b.change((draft) => Object.assign(draft, a.value));
  expect(b.value).toEqual(a.value);
  expect(() => a.change(({ note }) => note.mark(0, 1, 'comment' as never))).toThrow('comment:*');
});
