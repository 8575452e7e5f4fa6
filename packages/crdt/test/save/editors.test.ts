/** An editor is usually open before its empty document takes over the server's save. */
import { expect, it } from 'vitest';
import { sharedText } from '../../src/codemirror.ts';
import { partsOf } from '../../src/document/api/document.ts';
import { Document, text } from '../../src/document.ts';
import { HeadlessView } from '../codemirror/headless-view.ts';
import { p, start, sync, User } from '../prosemirror/user.ts';

it('ProseMirror shows the save, and goes on editing and undoing', async () => {
  const [ann] = await start([p('one'), p('two')]);
  ann.edit((tr) => tr.delete(2, 7));
  const ben = new User(3);
  await Promise.resolve();
  partsOf(ben.document).applySave(ann.document.save());
  expect(ben.shown).toBe('p("owo")');

  ben.edit((tr) => tr.insertText('!', 1));
  ann.undo();
  sync(ann, ben);
  expect([ann.shown, ben.shown]).toEqual(['p("!one") p("two")', 'p("!one") p("two")']);
  ben.undo();
  expect(ben.shown).toBe('p("one") p("two")');
});

it('CodeMirror shows the save, and goes on editing', async () => {
  const open = (replica: number) => new Document({ replica, schema: { code: text() } });
  const [ann, ben] = [open(1), open(2)];
  ann.change(({ code }) => code.set('let one;'));
  ann.change(({ code }) => code.delete(0, 4));
  const editor = new HeadlessView(sharedText(ben, ['code']));
  await Promise.resolve();
  partsOf(ben).applySave(ann.save());
  expect(editor.state.doc.toString()).toBe('one;');

  editor.dispatch({ changes: { from: 4, insert: '!' } });
  ben.apply(ann.undo());
  expect([editor.state.doc.toString(), ben.value.code]).toEqual(['let one;!', 'let one;!']);
});
