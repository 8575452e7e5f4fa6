/** The attributes of inline nodes and marks, and the marks on blocks. */
import { type Mark, Schema } from 'prosemirror-model';
import { describe, expect, it } from 'vitest';
import golden from '../golden/attributes-0.16.0.json' with { type: 'json' };
import { type Edit, start, sync, User } from './user.ts';

const optional = (...names: string[]) =>
  Object.fromEntries(names.map((name) => [name, { default: null }]));
const schemaWith = (image: string[], link: string[], marks: string[]) =>
  new Schema({
    nodes: {
      doc: { content: 'p+', marks: '_' },
      p: { content: 'inline*' },
      text: { group: 'inline' },
      image: { group: 'inline', inline: true, attrs: optional(...image) },
    },
    marks: {
      link: { attrs: optional(...link), inclusive: false },
      ...Object.fromEntries(marks.map((name) => [name, {}])),
    },
  });
const newer = schemaWith(['src', 'width', 'alt'], ['href', 'title'], ['done', 'urgent', 'starred']);
const older = schemaWith(['src', 'width'], ['href'], ['done', 'urgent']);

/** A starred paragraph with an image at position 1, and a link after it. */
function open(replicas: readonly number[], schemaOfBen = newer): Promise<[User, User]> {
  const link = newer.mark('link', { href: '/a', title: 'Report' });
  const content = [newer.node('image', { src: 'a.png', alt: 'Sales' }), newer.text('more', [link])];
  const block = newer.node('p', null, content, [newer.mark('starred')]);
  return start([block], new User(replicas[0]!, newer), new User(replicas[1]!, schemaOfBen));
}

const set =
  (name: string, value: unknown): Edit =>
  (tr) =>
    tr.setNodeAttribute(1, name, value);
const mark =
  (name: string): Edit =>
  (tr) =>
    tr.addNodeMark(0, tr.doc.type.schema.mark(name));
const unmark =
  (name: string): Edit =>
  (tr) =>
    tr.removeNodeMark(0, tr.doc.type.schema.marks[name]!);

const imageOf = ({ state }: User) => ({ ...state.doc.nodeAt(1)!.attrs });
const marksOf = ({ state }: User) => state.doc.firstChild!.marks.map(({ type }: Mark) => type.name);

describe.each([[[1, 2]], [[2, 1]]])('between the replicas %j', (replicas) => {
  it('each attribute of an inline node merges separately, also in the value', async () => {
    const [ann, ben] = await open(replicas);
    ann.edit(set('alt', null));
    ben.edit(set('width', 300));
    sync(ann, ben);
    for (const user of [ann, ben]) {
      expect(imageOf(user)).toEqual({ src: 'a.png', width: 300, alt: null });
      const { marks } = user.document.value.body[0]!.text[0]!;
      expect(marks).toEqual({ ' node': ['image', { src: 'a.png', width: 300 }] });
    }
  });

  it('each mark on a block merges separately, also in the value', async () => {
    const [ann, ben] = await open(replicas);
    ann.edit((tr) => unmark('starred')(mark('done')(tr)));
    ben.edit(mark('urgent'));
    sync(ann, ben);
    for (const user of [ann, ben]) {
      expect(marksOf(user)).toEqual(['done', 'urgent']);
      expect(user.document.value.body[0]!.attrs).toEqual({
        ' marks': { done: true, urgent: true },
      });
    }
  });

  it("an undo takes back one attribute or mark, and keeps a colleague's later one", async () => {
    const [ann, ben] = await open(replicas);
    ann.edit((tr) => mark('done')(set('alt', 'Costs')(tr)));
    sync(ann, ben);
    ben.edit((tr) => mark('urgent')(set('width', 300)(tr)));
    sync(ann, ben);
    ann.undo();
    expect(imageOf(ann)).toEqual({ src: 'a.png', width: 300, alt: 'Sales' });
    expect(marksOf(ann)).toEqual(['urgent', 'starred']);
  });
});

it('an edit keeps the attributes and marks that its schema lacks', async () => {
  const [ann, ben] = await open([1, 2], older);
  ben.edit((tr) => mark('done')(set('width', 300)(tr)));
  ben.edit((tr) => tr.addMark(2, 6, older.mark('link', { href: '/b' })));
  sync(ann, ben);
  expect(imageOf(ann)).toEqual({ src: 'a.png', width: 300, alt: 'Sales' });
  expect(ann.state.doc.nodeAt(2)!.marks[0]!.attrs).toEqual({ href: '/b', title: 'Report' });
  expect(marksOf(ann)).toEqual(['done', 'starred']);
});

it("a draft's whole value wins over earlier edits of its parts, also after further ones", async () => {
  const [ann] = await open([1, 2]);
  ann.edit((tr) => mark('done')(set('alt', 'Costs')(tr)));
  ann.document.change(({ body }) => {
    body.at(0).text.mark(0, 1, ' node', ['image', { src: 'b.png' }]);
    body.at(0).attrs.delete(' marks');
  });
  ann.edit((tr) => mark('urgent')(set('width', 300)(tr)));
  const loaded = new User(3, newer, [], ann.document.save());
  await Promise.resolve();
  expect(imageOf(loaded)).toEqual({ src: 'b.png', width: 300, alt: null });
  expect(marksOf(loaded)).toEqual(['urgent']);
});

it('stored concurrent edits of an image and of the marks on its block open', async () => {
  const ann = new User(3, newer, [], Uint8Array.fromBase64(golden.saved));
  await Promise.resolve();
  expect(ann.state.doc.toJSON()).toEqual(golden.json);
});

describe('a block for which its container has no place', () => {
  const schema = new Schema({
    nodes: {
      doc: { content: '(p | columns)+' },
      p: { content: 'text*' },
      columns: { content: 'column{2,3}' },
      column: { content: 'p+' },
      text: {},
    },
  });
  const column = (text: string) =>
    schema.node('column', null, schema.node('p', null, schema.text(text)));

  async function openWithSurplus(): Promise<[User, User]> {
    const columns = schema.node('columns', null, [column('a'), column('b')]);
    const [ann, ben] = await start([columns], new User(1, schema), new User(2, schema));
    ann.edit((tr) => tr.insert(11, column('c')));
    ben.edit((tr) => tr.insert(11, column('d')));
    sync(ann, ben);
    return [ann, ben];
  }

  it.each<[string, Edit, string]>([
    ['is shown after that container', (tr) => tr, 'abc) p("d")'],
    ['takes typing', (tr) => tr.insertText('!', 19), 'abc) p("d!")'],
    ['takes Enter', (tr) => tr.split(19).insertText('e', 21), 'abc) p("d") p("e")'],
    ['stays there if the container gets room', (tr) => tr.delete(1, 6), 'bc) p("d")'],
  ])('%s', async (_, edit, expected) => {
    const [ann, ben] = await openWithSurplus();
    ben.edit(edit);
    sync(ann, ben);
    const brief = ({ shown }: User) => shown.replace(/column\(p\("(.)"\)\)(, )?/g, '$1');
    expect([ann, ben].map(brief)).toEqual(Array(2).fill(`columns(${expected}`));
  });
});
