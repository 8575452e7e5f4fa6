/** An editor stays with its item, and is read-only without it. */
import { Compartment, EditorState, type Extension } from '@codemirror/state';
import { EditorView, keymap } from '@codemirror/view';
import { expect, it } from 'vitest';
import { sharedText } from '../../src/codemirror.ts';
import { Document, list, map, text } from '../../src/document.ts';
import { HeadlessView } from './headless-view.ts';

const schema = { files: list(text()), notes: map(text()) };

function twoFiles() {
  const document = new Document({ replica: 1, schema });
  document.change(({ files }) => files.push('a', 'b'));
  return document;
}

async function shown(view: HeadlessView): Promise<HeadlessView> {
  await Promise.resolve();
  return view;
}

it('a hidden state keeps its item, and so does a new state with its extension', async () => {
  const document = twoFiles();
  const extension = sharedText(document, ['files', 1]);
  const tab = await shown(new HeadlessView(extension));
  tab.hide();
  document.change(({ files }) => files.insert(0, 'new'));
  tab.show();

  for (const view of [await shown(tab), await shown(new HeadlessView(extension))]) {
    view.dispatch({ changes: { from: 0, insert: '!' } });
  }
  expect(document.value.files).toEqual(['new', 'a', '!!b']);
});

it('an extension keeps its item when a compartment returns to it, or its index is gone', async () => {
  const document = twoFiles();
  const extension = sharedText(document, ['files', 0]);
  const compartment = new Compartment();
  const state = EditorState.create({ extensions: compartment.of([]) });
  const last = sharedText(document, ['files', 1]);
  document.change(({ files }) => files.delete(0));

  expect(state.update({ effects: compartment.reconfigure(extension) }).state.readOnly).toBe(true);
  expect((await shown(new HeadlessView(last))).state.sliceDoc()).toBe('b');
});

it("an editor is read-only while its item is removed, and otherwise as the application's options say", async () => {
  const document = twoFiles();
  const view = await shown(new HeadlessView(sharedText(document, ['files', 0])));
  const facets = () => [view.state.readOnly, view.state.facet(EditorView.editable)];
  document.change(({ files }) => files.delete(0));
  expect(facets()).toEqual([true, false]);
  view.press('Mod-z');
  expect([facets(), document.value.files]).toEqual([
    [false, true],
    ['a', 'b'],
  ]);

  const extensions = [sharedText(document, ['files', 0]), EditorState.readOnly.of(true)];
  expect(EditorState.create({ extensions }).readOnly).toBe(true);
});

it('the editor of a removed item undoes only a removal that changed nothing else', async () => {
  const document = twoFiles();
  document.change(({ notes }) => notes.set('a', 'note'));
  const file = await shown(new HeadlessView(sharedText(document, ['files', 0])));
  const note = await shown(new HeadlessView(sharedText(document, ['notes', 'a'])));
  document.change(({ notes }) => notes.delete('a'));
  document.change(({ files }) => {
    files.delete(0);
    files.at(0).insert(0, 'work ');
  });

  for (const view of [file, file, note, file]) view.press('Mod-z');
  expect(document.value).toEqual({ files: ['work b'], notes: { a: 'note' } });
});

it('the editor of an item whose creation was undone can redo it', async () => {
  const document = twoFiles();
  document.change(({ files }) => files.push('c'));
  const view = await shown(new HeadlessView(sharedText(document, ['files', 2])));
  document.undo();
  view.press('Mod-y');
  expect([view.state.readOnly, view.state.sliceDoc()]).toEqual([false, 'c']);
});

it('the undo key precedes that of a history which is listed earlier', async () => {
  const document = twoFiles();
  const otherHistory = keymap.of([{ key: 'Mod-z', run: () => true }]);
  const extensions = [otherHistory, ...(sharedText(document, ['files', 0]) as Extension[])];
  const view = await shown(new HeadlessView(extensions));
  view.dispatch({ changes: { from: 0, insert: '!' } });
  view.press('Mod-z');
  expect(document.value.files).toEqual(['a', 'b']);
});
