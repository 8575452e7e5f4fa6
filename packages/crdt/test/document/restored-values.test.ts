/** An earlier value that is assigned again. */
import { describe, expect, it } from 'vitest';
import { Document, list, text, tree } from '../../src/document.ts';

describe('an array that value once returned', () => {
  const schema = {
    lines: list({ quantity: 0, note: text(), parts: list({ size: 0 }) }),
    outline: tree({ title: '' }),
  };

  function openEdited() {
    const document = new Document({ replica: 1, schema });
    document.change(({ lines, outline }) => {
      lines.push({ quantity: 1, note: 'a', parts: [{ size: 1 }] }, { quantity: 2 });
      outline.push({ title: 'a', children: [{ title: 'b' }] });
    });
    const before = document.value;
    document.change(({ lines, outline }) => {
      lines.at(0).quantity = 900;
      lines.at(0).note.insert(1, '!');
      lines.at(0).parts.at(0).size = 900;
      lines.move(0, 1);
      outline.at(0).children.at(0).title = 'changed';
    });
    return { document, before };
  }

  it('restores its items as they were, at every depth', () => {
    const { document, before } = openEdited();
    document.change((draft) => Object.assign(draft, before));
    expect(document.value).toEqual(before);
    expect(document.keyOf(document.value.lines[0]!)).toBe(document.keyOf(before.lines[0]!));
  });

  it('only orders the items once it is copied, even if the copy is frozen', () => {
    const { document, before } = openEdited();
    const edited = document.value.lines;
    document.change((draft) => Object.assign(draft, { lines: Object.freeze([...before.lines]) }));
    expect(document.value.lines).toEqual(edited.toReversed());
  });
});
