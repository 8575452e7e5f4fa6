// @vitest-environment jsdom
/** The TipTap setup of docs/prosemirror.md. */
import { Editor, Extension, generateHTML, generateJSON, getSchema } from '@tiptap/core';
import StarterKit from '@tiptap/starter-kit';
import { Plugin } from 'prosemirror-state';
import { expect, it, onTestFinished } from 'vitest';
import { Document } from '../../src/document.ts';
import { content, exportContent, importContent, sharedContent } from '../../src/prosemirror.ts';

const extensions = [StarterKit.configure({ undoRedo: false })];
const schema = { body: content(getSchema(extensions)) };

function open(replica: number): { document: Document<typeof schema>; editor: Editor } {
  const document = new Document({ replica, schema });
  const shared = Extension.create({
    name: 'shared',
    addProseMirrorPlugins: () => [sharedContent(document, ['body'])],
  });
  const editor = new Editor({ extensions: [...extensions, shared] });
  onTestFinished(() => editor.destroy());
  return { document, editor };
}

it('two TipTap editors merge a new list with concurrent typing', async () => {
  const [ann, ben] = [open(1), open(2)];
  await Promise.resolve();
  ann.editor.commands.setContent('<p>tea</p><p>end</p>');
  ben.document.apply(ann.document.updateSince());
  ann.editor.chain().setTextSelection(2).toggleBulletList().run();
  ben.editor.registerPlugin(new Plugin({}));
  ben.editor.commands.insertContentAt(4, 'pot');
  ann.document.apply(ben.document.updateSince());
  ben.document.apply(ann.document.updateSince());
  for (const { editor } of [ann, ben]) {
    expect(editor.getHTML()).toBe('<ul><li><p>teapot</p></li></ul><p>end</p>');
  }
});

it('an imported document opens in TipTap, and is rendered as the same HTML', async () => {
  const html =
    '<h2>Plan</h2><ol start="3"><li><p>a<br><strong>b</strong></p></li></ol><hr><p>end</p>';
  const server = new Document({ replica: 1, schema });
  const { document, editor } = open(2);
  document.apply(server.change(({ body }) => importContent(body, generateJSON(html, extensions))));
  await Promise.resolve();
  expect([editor.getHTML(), document.edits]).toEqual([html, 0]);
  expect(generateHTML(exportContent(server.value.body, getSchema(extensions)), extensions)).toBe(
    html,
  );
});

it('TipTap keeps saving after a list whose start is not a number', async () => {
  const { document, editor } = open(1);
  await Promise.resolve();
  editor.commands.setContent('<p>a</p><ol start=""><li>one</li></ol><p>end</p>');
  editor.commands.insertContentAt(2, 'b');
  expect(editor.state.doc.textContent).toBe('aboneend');
  expect(exportContent(document.value.body, editor.schema)).toEqual(editor.getJSON());
});
