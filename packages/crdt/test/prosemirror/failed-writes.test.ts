/** An editor never goes on showing what its document lacks. */
import { Schema } from 'prosemirror-model';
import { describe, expect, it } from 'vitest';
import { type Edit, olderSpec, p, schema, start, sync, User } from './user.ts';

const circular: Record<string, unknown> = {};
circular.self = circular;
const date = new Date(0);
const bytes = Uint8Array.of(1, 2);

describe.each<[string, (value: unknown) => Edit]>([
  ['a block', (value) => (tr) => tr.setNodeAttribute(0, 'align', value)],
  ['a new block', (align) => (tr) => tr.insert(4, schema.node('p', { align }, schema.text('c')))],
  ['the top node', (value) => (tr) => tr.setDocAttribute('lang', value)],
  ['an inline node', (src) => (tr) => tr.insert(2, schema.node('image', { src }))],
  ['a mark', (href) => (tr) => tr.addMark(2, 3, schema.mark('link', { href }))],
  ['an overlapping mark', (id) => (tr) => tr.addMark(2, 3, schema.mark('comment', { id }))],
  ['a mark of a block', (id) => (tr) => tr.addNodeMark(0, schema.mark('comment', { id }))],
])('an attribute of %s', (_, set) => {
  it.each<[string, unknown, unknown]>([
    ['NaN', Number.NaN, null],
    ['a date', date, date.toJSON()],
    ['a function', () => {}, undefined],
    ['an object', { a: undefined, b: () => {}, date, bytes }, { date: date.toJSON(), bytes }],
    ['an array', [undefined, Number.POSITIVE_INFINITY, 1], [null, null, 1]],
  ])('is stored as in JSON if it is %s', async (_, value, stored) => {
    const [ann, ben] = await start([p('ab')]);
    const expected = set([stored ?? null])(ann.state.tr).insertText('!', 1).doc;
    ann.edit(set([value]));
    ann.edit((tr) => tr.insertText('!', 1));
    sync(ann, ben);
    for (const { state } of [ann, ben]) expect(state.doc.toJSON()).toEqual(expected.toJSON());

    ann.edit(set(value));
    sync(ann, ben);
    expect(ben.state.doc.toJSON()).toEqual(ann.state.doc.toJSON());
  });

  it.each<[string, unknown, RegExp]>([
    ['a BigInt', 1n, /bigint/i],
    ['a cycle', circular, /circular/],
    ['the key __proto__', JSON.parse('{"__proto__":1}'), /invalid value/],
  ])('is taken back with an error if it has %s', async (_, value, message) => {
    const [ann, ben] = await start([p('ab')]);
    const expected = ann.state.tr.insertText('!', 1).doc;
    expect(() => ann.edit(set(value))).toThrow(message);
    ann.edit((tr) => tr.insertText('!', 1));
    sync(ann, ben);
    for (const { state } of [ann, ben]) expect(state.doc.toJSON()).toEqual(expected.toJSON());
  });
});

it('a converted value that the schema rejects is never stored', async () => {
  const rule = { group: 'block', attrs: { width: { default: 1, validate: 'number' } } };
  const strict = new Schema({ ...olderSpec, nodes: { ...olderSpec.nodes, rule } });
  const [ann] = await start([strict.node('rule')], new User(1, strict), new User(2, strict));
  const { edits } = ann.document;
  expect(() => ann.edit((tr) => tr.setNodeAttribute(0, 'width', Number.NaN))).toThrow(/width/);
  expect([ann.state.doc.child(0).attrs.width, ann.document.edits]).toEqual([1, edits]);
});

it('an edit and its undo are shown although a listener of the document throws', async () => {
  const [ann, ben] = await start([p('a')]);
  ann.document.onChange(() => {
    throw new Error('listener');
  });
  expect(() => ann.edit((tr) => tr.insertText('b', 2))).toThrow('listener');
  sync(ann, ben);
  expect([ann.shown, ben.shown]).toEqual(['p("ab")', 'p("ab")']);

  expect(() => ann.undo()).toThrow('listener');
  sync(ann, ben);
  expect([ann.shown, ben.shown]).toEqual(['p("a")', 'p("a")']);
});
