import { seededRandom } from '@ds/sim';
import { expect, it } from 'vitest';
import {
  TextBinding,
  type TextEdit,
  textFieldAt,
} from '../../src/document/bindings/text-binding.ts';
import { Document, list, text } from '../../src/document.ts';

const schema = { notes: list({ note: text() }) };

function applied(before: string, edits: readonly TextEdit[]): string {
  let after = '';
  let at = 0;
  for (const { from, to, insert } of edits) {
    after += before.slice(at, from) + insert;
    at = to;
  }
  return after + before.slice(at);
}

const firstNote = (document: Document<typeof schema>) => [
  'notes',
  document.keyOf(document.value.notes[0]!),
  'note',
];

it('an editor that applies the reported edits mirrors the text through edits and undos', () => {
  for (let seed = 1; seed <= 20; seed += 1) {
    const random = seededRandom(seed, 'editor');
    const below = (count: number): number => Math.floor(random() * count);
    const documents = [1, 2].map((replica) => new Document({ replica, schema }));
    const [one, two] = documents as [Document<typeof schema>, Document<typeof schema>];
    two.apply(one.change(({ notes }) => notes.push({ note: 'a text' }, { note: 'another' })));
    const fields = documents.map((each) => textFieldAt(each, firstNote(each)));
    const bound = documents.map((each, nth) => new TextBinding(each, fields[nth]!));
    const shown = bound.map((each) => `${each}`);
    bound.forEach((each, nth) => {
      each.takeEdits();
      documents[nth]!.onChange(() => {
        shown[nth] = applied(shown[nth] as string, each.takeEdits());
      });
    });
    for (let step = 0; step < 40; step += 1) {
      const nth = below(2);
      const [document, editor] = [documents[nth], bound[nth]] as [typeof one, TextBinding];
      const { length } = shown[nth] as string;
      const from = below(length + 1);
      const to = from + below(Math.min(4, length - from + 1));
      const choice = random();
      if (choice < 0.5 && fields[nth]!.isEditable) {
        const edits = [{ from, to, insert: 'xyz'.slice(below(4)) }];
        shown[nth] = applied(shown[nth] as string, edits);
        editor.edit(edits, false);
      } else if (choice < 0.6) document.undo();
      else if (choice < 0.65) document.redo();
      else if (choice < 0.7) document.change(({ notes }) => notes.length > 1 && notes.move(0, 1));
      else document.apply((nth === 0 ? two : one).updateSince(document.version()));
      expect(shown[nth]).toBe(`${editor}`);
    }
    one.apply(two.updateSince(one.version()));
    two.apply(one.updateSince(two.version()));
    expect(shown).toEqual([`${bound[1]}`, `${bound[0]}`]);
  }
});

it('reports only the changed ranges', () => {
  const document = new Document({ replica: 1, schema });
  document.change(({ notes }) => notes.push({ note: 'one two three' }));
  const bound = new TextBinding(document, textFieldAt(document, firstNote(document)));
  const told: unknown[] = [];
  bound.takeEdits();
  document.onChange(() => told.push(bound.takeEdits()));
  document.change(({ notes }) => {
    notes.at(0).note.delete(0, 3);
    notes.at(0).note.insert(0, 'eins');
    notes.at(0).note.insert(10, 'd');
  });
  expect(told).toEqual([
    [
      { from: 0, to: 3, insert: 'eins' },
      { from: 9, to: 9, insert: 'd' },
    ],
  ]);
});
