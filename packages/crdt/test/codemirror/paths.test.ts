/** Which text an editor shows while map entries come and go. */
import { expect, it } from 'vitest';
import { sharedText } from '../../src/codemirror.ts';
import { partsOf } from '../../src/document/api/document.ts';
import { CREATED_BY_EDITOR, resolvePath } from '../../src/document/bindings/field-path.ts';
import { TextBinding, textFieldAt } from '../../src/document/bindings/text-binding.ts';
import {
  Document,
  type DocumentSchema,
  list,
  map,
  type Path,
  pruning,
  text,
} from '../../src/document.ts';
import { HeadlessView } from './headless-view.ts';

const files = map({ code: text() });
const schema = { files, projects: list({ files }) };
const PATH = ['files', 'a.js', 'code'];

async function open(document: Document<typeof schema>, path: Path) {
  const view = new HeadlessView(sharedText(document, path));
  await Promise.resolve();
  return (insert: string): string => {
    view.dispatch({ changes: { from: 0, insert } });
    return view.state.sliceDoc();
  };
}

const bindingOf = (document: unknown, path: Path): TextBinding =>
  new TextBinding(document as never, textFieldAt(document as never, path));
const inFirstProject = (document: Document<typeof schema>): Path => [
  'projects',
  document.keyOf(document.value.projects[0]!),
  ...PATH,
];

it('an editor follows its list item by identity, and its map entry by key', async () => {
  const document = new Document({ replica: 1, schema });
  document.change(({ projects }) => projects.push({}, {}));
  const type = await open(document, inFirstProject(document));

  document.change(({ projects }) => projects.move(0, 1));
  document.change(({ projects }) => projects.at(1).files.set('a.js', { code: 'a' }));
  expect(type('1')).toBe('1a');
  document.change(({ projects }) => projects.at(1).files.delete('a.js'));
  expect(type('removed')).toBe('1a');
  document.change(({ projects }) => projects.at(1).files.set('a.js', { code: 'b' }));
  expect([type('2'), document.valueAt(['projects', 1, ...PATH])]).toEqual(['2b', '2b']);
});

it('an editor that waits for its entry undoes nothing else', () => {
  const document = new Document({ replica: 1, schema });
  document.change(({ projects }) => projects.push({}));
  bindingOf(document, PATH).revert('undo');
  expect(document.value.projects).toHaveLength(1);
});

it('a hidden field stands in until its entry exists, and a schema can still read it', async () => {
  const hidden = new Document({ replica: 2, schema: { files: { 'a.js': { code: text() } } } });
  const document = new Document({ replica: 1, schema });
  const type = await open(document, PATH);
  document.apply(hidden.change((draft) => draft.files['a.js'].code.set('old')));
  expect(type('1')).toBe('1old');

  document.change((draft) => draft.files.set('a.js', { code: 'new' }));
  expect(type('2')).toBe('2new');
  hidden.apply(document.updateSince());
  expect(hidden.valueAt(PATH)).toBe('1old');
});

it('an editor shows a stored hidden field, and starts no new one beside it', () => {
  const file = { code: text(), notes: text() };
  const hidden = new Document({ replica: 2, schema: { app: { files: { a: file } } } });
  const document = new Document({ replica: 1, schema: { app: { files: map(file) } } });
  document.apply(hidden.change(({ app }) => app.files.a.code.set('old')));
  const editorOf = (name: string) => bindingOf(document, ['app', 'files', 'a', name]);
  expect([`${editorOf('code')}`, editorOf('notes').isEditable]).toEqual(['old', false]);
});

it('an editor creates no entry, and is read-only until one arrives', async () => {
  const server = new Document({ replica: 1, schema });
  const document = new Document({ replica: 2, schema });
  const type = await open(document, PATH);
  expect([type('1'), document.edits]).toEqual(['', 0]);

  document.apply(server.change(({ files }) => files.set('a.js', { code: 'a' })));
  expect([type('2'), document.valueAt(PATH)]).toEqual(['2a', '2a']);
});

it('an edit creates no deleted entry, even after pruning, and none in a removed item', async () => {
  const first = new Document({ replica: 1, schema, pruning });
  first.change(({ projects }) => projects.push({}));
  first.change(({ files }) => files.set('a.js', { code: 'a' }));
  first.change(({ files }) => files.delete('a.js'));
  first.clearUndo();
  expect(first.prune(new Map())).toBeGreaterThan(0);

  const document = Document.load(first.save(), { replica: 2, schema, pruning });
  const editors = [await open(document, PATH), await open(document, inFirstProject(document))];
  document.apply(first.change(({ projects }) => projects.delete(0)));
  expect([...editors.map((type) => type('1')), document.edits]).toEqual(['', '', 0]);
});

it('an entry that is marked as created by an editor does not replace a hidden field', async () => {
  const hidden = new Document({ replica: 2, schema: { files: { 'a.js': { code: text() } } } });
  const document = new Document({ replica: 1, schema, pruning });
  const type = await open(document, PATH);
  document.change(({ files }) => files.set('a.js', { code: 'new' }));
  const parts = partsOf(document as never);
  const entry = resolvePath(parts, PATH).item;
  parts.change((transaction) => transaction.write(entry, CREATED_BY_EDITOR, true), null);
  document.apply(hidden.change((draft) => draft.files['a.js'].code.set('old')));
  expect(type('1')).toBe('1oldnew');
  document.clearUndo();
  expect(document.prune(new Map())).toBeGreaterThan(0);

  const both = bindingOf(Document.load(document.save(), { replica: 3, schema, pruning }), PATH);
  for (let from = 0; from <= 7; from += 1) {
    expect(both.positionOf(both.anchorAt(from))).toBe(from);
    for (let to = from; to <= 7; to += 1) {
      both.edit([{ from, to, insert: '-' }], false);
      expect(both.toString()).toBe(`${'1oldnew'.slice(0, from)}-${'1oldnew'.slice(to)}`);
      both.revert('undo');
    }
  }
});

it.each<[Path, DocumentSchema]>([
  [['nmae'], { nmae: text() }],
  [['files', 'a.js', 'cdoe'], { files: map({ cdoe: text() }) }],
  [['files', 'a.js'], { files: map(text()) }],
])('the path %j, which is no text, opens only if something was typed there', async (path, typo) => {
  const document = new Document({ replica: 1, schema });
  expect(() => sharedText(document, path)).toThrow(`${path.join('.')} is not a text field`);

  const state = path.reduceRight<unknown>((inner, name) => ({ [name]: inner }), '1');
  document.apply(new Document({ replica: 2, schema: typo }).assign(() => state as never));
  expect((await open(document, path))('2')).toBe('21');
});
