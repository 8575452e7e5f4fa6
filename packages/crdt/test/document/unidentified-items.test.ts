/** An assignment changes a list only if every element says which item it is, at every entrance. */
import { describe, expect, it } from 'vitest';
import {
  Document,
  type DocumentSchema,
  list,
  map,
  type Schema,
  text,
  tree,
} from '../../src/document.ts';
import { content } from '../../src/prosemirror.ts';
import { schema as editorSchema } from '../prosemirror/user.ts';

/** Each stores `page` in a document that has one in a field, in a list and in a map. */
type Entrance = (document: Document<DocumentSchema>, page: object) => unknown;
type Setter = { set(key: string | number, value: object): void };

const ENTRANCES: [name: string, path: string, Entrance][] = [
  ['a reducer', 'page', (document, page) => document.assign(() => ({ page }) as never)],
  ['a draft', 'page', (document, page) => document.change((it) => Object.assign(it, { page }))],
  [
    "a list's set",
    'pages.0',
    (document, page) => document.change(({ pages }) => (pages as Setter).set(0, page)),
  ],
  [
    "a map's set",
    'named.a',
    (document, page) => document.change(({ named }) => (named as Setter).set('a', page)),
  ],
];

function open(items: Schema, first: readonly unknown[]): Document<DocumentSchema> {
  const page = { title: '', items };
  const schema: DocumentSchema = { page, pages: list(page), named: map(page) };
  const document = new Document({ replica: 1, schema });
  document.change((draft) => {
    const { page, pages, named } = draft as never as {
      page: { items: unknown[] };
      pages: object[];
      named: Setter;
    };
    page.items.push(...first);
    pages.push({ items: first });
    named.set('a', { items: first });
  });
  return document;
}

describe.each(ENTRANCES)('%s', (_, path, store) => {
  it.each<[string, Schema, unknown[], unknown[], string]>([
    ['objects', list({ name: '' }), [], [{ name: 'a' }], "an item has no 'id'"],
    ['an empty id', list({ id: '' }), [], [{ id: '' }], "an item has no 'id'"],
    ['another id', list({ id: '', key: '' }, { id: 'key' }), [], [{ id: 'a' }], "has no 'key'"],
    ['nodes', tree({ name: '' }), [], [{ name: 'a' }], "an item has no 'id'"],
    ['strings', list(''), [], ['a'], "{ by: 'value' } if its items are ids"],
    ['repeated numbers', list(0), [1], [1, 1], "{ by: 'value' } if its items are ids"],
    ['texts', list(text()), ['a'], ['b'], "{ by: 'index' } if they are cells"],
    ['rows', list(list(0)), [], [[1]], "declare the list with { by: 'index' }"],
    ['cells', list('', { by: 'index' }), ['a'], ['a', 'b'], 'keeps its length'],
    ['blocks', content(editorSchema), [], [{ type: 'p' }], 'call importContent'],
  ])('refuses %s with the remedy, and writes nothing', (_, items, first, next, remedy) => {
    const document = open(items, first);
    const saved = document.save();
    const assign = () => store(document, { title: 'new', items: next });
    expect(assign).toThrow(`cannot assign to ${path}.items: `);
    expect(assign).toThrow(remedy);
    expect(document.save()).toEqual(saved);
  });

  it('accepts an equal copy and an empty array, which need no identity', () => {
    const document = open(list({ name: '' }), [{ name: 'a' }]);
    const items = () => document.valueAt([...path.split('.'), 'items']);
    store(document, { items: [{ name: 'a' }] });
    expect(items()).toEqual([{ name: 'a' }]);
    store(document, { items: [] });
    expect(items()).toEqual([]);
  });
});

it('a list takes only one way to identify its items', () => {
  expect(() => list('', { id: 'key', by: 'value' })).toThrow('id or by, not both');
});
