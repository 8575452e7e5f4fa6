/** Which text an editor shows while map entries come and go. */
import { expect, it } from 'vitest';
import { sharedText } from '../../src/codemirror.ts';
import { TextBinding } from '../../src/document/bindings/text-binding.ts';
import { Document, list, map, type Path, pruning, text } from '../../src/document.ts';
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

it('an editor follows its list item by identity, and its map entry by key', async () => {
  const document = new Document({ replica: 1, schema });
  document.change(({ projects }) => projects.push({}, {}));
  const type = await open(document, ['projects', 0, ...PATH]);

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
  new TextBinding(document, PATH).revert('undo');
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

it('an edit creates no entry that already has a hidden field', () => {
  const file = { code: text(), notes: text() };
  const hidden = new Document({ replica: 2, schema: { app: { files: { a: file } } } });
  const document = new Document({ replica: 1, schema: { app: { files: map(file) } } });
  document.apply(hidden.change(({ app }) => app.files.a.code.set('old')));
  for (const name of ['a', 'ab']) {
    const notes = new TextBinding(document, ['app', 'files', name, 'notes']);
    notes.create();
    notes.edit([{ from: 0, to: 0, insert: 'new' }], false);
  }

  hidden.apply(document.updateSince());
  expect(hidden.value.app.files).toEqual({ a: { code: 'old', notes: 'new' } });
  expect(document.value.app.files).toEqual({ ab: { code: '', notes: 'new' } });
});

it('the first edit creates an entry, which merges with one that arrives later', async () => {
  const server = new Document({ replica: 1, schema });
  server.change(({ files }) => files.set('a.js', { code: 'a' }));
  const document = new Document({ replica: 2, schema });
  const type = await open(document, PATH);
  expect(document.edits).toBe(0);
  expect([type('1'), document.valueAt(PATH)]).toEqual(['1', '1']);

  document.apply(server.updateSince());
  expect([...type('')].sort()).toEqual(['1', 'a']);
  new TextBinding(document, PATH).revert('undo');
  expect([type(''), document.valueAt(PATH), document.canUndo]).toEqual(['a', 'a', false]);
});

it('the first edit keeps what a listener writes into the new entry', async () => {
  const document = new Document({ replica: 1, schema });
  const type = await open(document, PATH);
  document.onChange(() => {
    if (document.valueAt(PATH) !== '') return;
    document.change(({ files }) => files.set('a.js', { code: 'header ' }));
  });
  expect([type('1'), document.valueAt(PATH)]).toEqual(['header 1', 'header 1']);
});

it('an edit creates no deleted entry, even after pruning, and none in a removed item', async () => {
  const first = new Document({ replica: 1, schema, pruning });
  first.change(({ projects }) => projects.push({}));
  first.change(({ files }) => files.set('a.js', { code: 'a' }));
  first.change(({ files }) => files.delete('a.js'));
  first.clearUndo();
  expect(first.prune(new Map())).toBeGreaterThan(0);

  const document = Document.load(first.save(), { replica: 2, schema, pruning });
  const editors = [await open(document, PATH), await open(document, ['projects', 0, ...PATH])];
  document.apply(first.change(({ projects }) => projects.delete(0)));
  expect([...editors.map((type) => type('1')), document.edits]).toEqual(['', '', 0]);
});

it('an entry that an editor created does not replace a hidden field', async () => {
  const hidden = new Document({ replica: 2, schema: { files: { 'a.js': { code: text() } } } });
  const document = new Document({ replica: 1, schema, pruning });
  const type = await open(document, PATH);
  type('new');
  document.apply(hidden.change((draft) => draft.files['a.js'].code.set('old')));
  expect(type('1')).toBe('1oldnew');
  document.clearUndo();
  expect(document.prune(new Map())).toBeGreaterThan(0);

  const both = new TextBinding(
    Document.load(document.save(), { replica: 3, schema, pruning }),
    PATH,
  );
  for (let from = 0; from <= 7; from += 1) {
    expect(both.positionOf(both.anchorAt(from))).toBe(from);
    for (let to = from; to <= 7; to += 1) {
      both.edit([{ from, to, insert: '-' }], false);
      expect(both.toString()).toBe(`${'1oldnew'.slice(0, from)}-${'1oldnew'.slice(to)}`);
      both.revert('undo');
    }
  }
});

it.each([[['nmae']], [['files', 'a.js', 'cdoe']], [['files', 'a.js']]])(
  'what was typed at %j opens again, although the schema has no text there',
  async (path) => {
    const document = new Document({ replica: 1, schema });
    (await open(document, path))('1');
    const type = await open(Document.load(document.save(), { replica: 2, schema }), path);
    expect(type('2')).toBe('21');
  },
);
