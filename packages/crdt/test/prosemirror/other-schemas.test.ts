/** Stored content for which an editor's schema has no name or no place. */
import { Schema } from 'prosemirror-model';
import { expect, it } from 'vitest';
import { Document } from '../../src/document.ts';
import { content, exportContent, importContent } from '../../src/prosemirror.ts';

const nodes = { doc: { content: 'p+' }, p: { content: 'text*' }, text: {} };
const open = (replica: number, schema: Schema) =>
  new Document({ replica, schema: { body: content(schema) } });

it('an unknown mark is not shown as a known one whose name begins its own', () => {
  const older = new Schema({ nodes, marks: { link: {} } });
  const author = open(1, new Schema({ nodes, marks: { link: {}, links: {} } }));
  const reader = open(2, older);
  author.change(({ body }) => body.push({ type: 'p', text: 'word' }));
  author.change(({ body }) => body.at(0).text.mark(0, 4, 'links'));
  reader.apply(author.updateSince());

  const [paragraph] = exportContent(reader.value.body, older).content!;
  expect(paragraph!.content).toEqual([{ type: 'text', text: 'word' }]);
});

it('an import also replaces the blocks for which the schema has no place', () => {
  const schema = new Schema({ nodes: { ...nodes, doc: { content: 'p image?' }, image: {} } });
  const document = open(1, schema);
  document.change(({ body }) => body.push({ type: 'p' }, ...Array(3).fill({ type: 'image' })));
  document.change(({ body }) => importContent(body, { type: 'doc', content: [{ type: 'p' }] }));
  expect(document.value.body.map(({ type }) => type)).toEqual(['p']);
});
