/** Stored content for which an editor's schema has no name or no place. */
import { Schema, type SchemaSpec } from 'prosemirror-model';
import { expect, it } from 'vitest';
import { Document, list } from '../../src/document.ts';
import type { BlocksDraft } from '../../src/editors/prosemirror/sequence/blocks.ts';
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

it.each<[string, (body: BlocksDraft) => void]>([
  ['push', (body) => body.push({ type: 'P' })],
  ['a child', (body) => body.push({ type: 'p', children: [{ type: 'P' }] })],
  ['set', (body) => body.set(0, { type: 'P' })],
  ['an assignment', (body) => Object.assign(body.at(0), { type: 'P' })],
])('a draft refuses a type that the schema lacks in %s', (_, edit) => {
  const document = open(1, new Schema({ nodes }));
  document.change(({ body }) => body.push({ type: 'p', text: 'word' }));
  const before = document.value;
  expect(() => document.change(({ body }) => edit(body))).toThrow(
    /a block's type must be .*got "P"/,
  );
  expect(document.value).toEqual(before);
});

it('an older schema can copy a block whose type it lacks', () => {
  const cardsOf = (spec: SchemaSpec) => ({ cards: list({ body: content(new Schema(spec)) }) });
  const newer = cardsOf({ nodes: { ...nodes, image: {} } });
  const author = new Document({ replica: 1, schema: newer });
  author.change(({ cards }) => cards.push({ body: [{ type: 'image' }] }));

  const older = Document.load(author.save(), { replica: 2, schema: cardsOf({ nodes }) });
  older.assign(({ cards }) => ({ cards: [...cards, ...cards] }));
  expect(older.value.cards).toMatchObject(Array(2).fill({ body: [{ type: 'image' }] }));
});
