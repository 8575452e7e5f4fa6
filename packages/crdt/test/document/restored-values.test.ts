/** An earlier value that is assigned to a draft, as a whole or inside a new object or array. */
import { describe, expect, it } from 'vitest';
import { Document, type DraftOf, list, map, text, tree, type ValueOf } from '../../src/document.ts';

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

describe('the cards of an earlier value', () => {
  const cards = list({ id: '', note: text() });
  const schema = {
    group: { name: '', cards },
    lanes: map(cards),
    entries: map({ name: '', cards }),
    columns: list({ id: '', name: '', cards }),
  };
  type Draft = DraftOf<typeof schema>;
  type Value = ValueOf<typeof schema>;
  type Wrap = <T extends object>(value: T) => T;

  /** Counts the cards that still have a later edit after `assign`. */
  function editedNotesAfter(assign: (draft: Draft, before: Value) => unknown): number {
    const document = new Document({ replica: 1, schema });
    const column = (id: string) => ({ cards: [{ id, note: 'a' }] });
    document.assign(() => ({
      group: column('g'),
      lanes: { x: column('l').cards },
      entries: { x: column('e') },
      columns: [{ id: 'x', ...column('c') }],
    }));
    const before = document.value;
    document.change(({ group, lanes, entries, columns }) => {
      const lists = [group.cards, lanes.get('x')!, entries.get('x')!.cards, columns.at(0).cards];
      for (const each of lists) each.at(0).note.insert(1, '!');
    });
    document.change((draft) => assign(draft, before));
    return JSON.stringify(document.value).split('!').length - 1;
  }

  describe.each<[string, (draft: Draft, before: Value, wrap: Wrap) => unknown]>([
    ['a group', (draft, { group }, wrap) => Object.assign(draft, { group: wrap(group) })],
    ['a map', (draft, { lanes }, wrap) => Object.assign(draft, { lanes: wrap(lanes) })],
    ['a map entry', (draft, { entries }, wrap) => draft.entries.set('x', wrap(entries.x!))],
    ['a list item', (draft, { columns }, wrap) => draft.columns.set(0, wrap(columns[0]!))],
    [
      'an item of an array',
      (draft, { columns }, wrap) => {
        const column = wrap(columns[0]!);
        Object.assign(draft, { columns: column === columns[0] ? columns : [column] });
      },
    ],
  ])('in %s', (_, assign) => {
    it('are restored if that is assigned as it was returned', () => {
      expect(editedNotesAfter((draft, before) => assign(draft, before, (value) => value))).toBe(3);
    });

    it('keep their later edits if that is spread', () => {
      const spread: Wrap = (value) => ({ ...value });
      expect(editedNotesAfter((draft, before) => assign(draft, before, spread))).toBe(4);
    });
  });
});
