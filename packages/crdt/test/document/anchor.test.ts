import { describe, expect, it } from 'vitest';
import { anchorAt, Document, list, map, positionOf, text } from '../../src/document.ts';

const schema = {
  title: text(),
  cards: list({ note: text(), inner: { remark: text() } }),
  people: map({ about: text() }),
};

function pair() {
  const documents = [1, 2].map((replica) => new Document({ replica, schema }));
  const [one, two] = documents as [Document<typeof schema>, Document<typeof schema>];
  one.change(({ title, cards, people }) => {
    title.insert(0, 'hello');
    cards.push({ note: 'first' }, { note: 'second', inner: { remark: 'well' } });
    people.getOrInsert('ben').about.insert(0, 'tall');
  });
  two.apply(one.updateSince());
  return { one, two };
}

describe('an anchor in a text of a document', () => {
  it('keeps its position across concurrent edits, on every replica', () => {
    const { one, two } = pair();
    const anchor = anchorAt(one, ['title'], 3);
    one.apply(two.change(({ title }) => title.insert(0, 'oh, ')));
    for (const document of [one, two]) {
      expect(positionOf(document, anchor)).toEqual({ path: ['title'], position: 7 });
    }
    two.change(({ title }) => title.delete(5, 4));
    expect(positionOf(two, anchor)?.position).toBe(5);
  });

  it('follows its item, and does not resolve once the item is removed', () => {
    const { one, two } = pair();
    const anchor = anchorAt(one, ['cards', 1, 'inner', 'remark'], 4, 'right');
    two.change(({ cards }) => cards.move(1, 0));
    expect(positionOf(two, anchor)).toEqual({ path: ['cards', 0, 'inner', 'remark'], position: 4 });
    two.change(({ cards }) => cards.delete(0));
    expect(positionOf(two, anchor)).toBeUndefined();
    two.undo();
    expect(positionOf(two, anchor)?.position).toBe(4);
  });

  it('works in a map entry and in an empty text', () => {
    const { one, two } = pair();
    const anchor = anchorAt(one, ['people', 'ben', 'about'], 2);
    expect(positionOf(two, anchor)).toEqual({ path: ['people', 'ben', 'about'], position: 2 });
    const blank = anchorAt(one, ['cards', 0, 'inner', 'remark'], 0);
    two.change(({ cards }) => cards.at(0).inner.remark.insert(0, 'hm'));
    expect(positionOf(two, blank)?.position).toBe(0);
  });

  it('does not resolve if it is invalid or its character has not arrived', () => {
    const { one, two } = pair();
    one.change(({ title }) => title.insert(5, ' you'));
    const anchor = anchorAt(one, ['title'], 8);
    expect(positionOf(two, anchor)).toBeUndefined();
    two.apply(one.updateSince(two.version()));
    expect(positionOf(two, anchor)?.position).toBe(8);
    for (const wrong of ['', '<', '<9.9  title', '<1.0 9.9 title', '<1.6  title', '<1..0  title']) {
      expect(positionOf(two, wrong)).toBeUndefined();
    }
  });

  it('cannot be created for a path that is not a text', () => {
    const { one } = pair();
    expect(() => anchorAt(one, ['cards', 7, 'note'], 0)).toThrow('there is no cards,7');
    expect(() => anchorAt(one, ['cards', 0], 0)).toThrow('is not a text field');
    expect(() => anchorAt(one, ['title'], 6)).toThrow(RangeError);
  });
});
