/** Which text an editor shows while map entries come and go. */
import { expect, it } from 'vitest';
import { sharedText } from '../../src/codemirror.ts';
import { TextBinding } from '../../src/document/bindings/text-binding.ts';
import { Document, list, map, type Path, text } from '../../src/document.ts';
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
  expect(type('early')).toBe('');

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
