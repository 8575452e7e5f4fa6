/** A draft of restructured content changes only the blocks that it names. */
import type { Node } from 'prosemirror-model';
import { expect, it } from 'vitest';
import { anchorAt, positionOf } from '../../src/document.ts';
import type { BlocksDraft, GivenBlock } from '../../src/editors/prosemirror/sequence/blocks.ts';
import { exportContent, importContent } from '../../src/prosemirror.ts';
import { p, schema, start, sync, User } from './user.ts';

const quote = (...children: readonly Node[]): Node => schema.node('quote', null, children);
const quoted = (text: string): GivenBlock => ({ type: 'quote', children: [{ type: 'p', text }] });

/** The middle block has no record: Ann deleted it while Ben typed in it. */
async function withSurvivor(): Promise<[User, User]> {
  const [ann, ben] = await start([p('a'), p('b'), p('c')]);
  ann.edit((tr) => tr.delete(3, 6));
  ben.edit((tr) => tr.insertText('X', 5));
  sync(ann, ben);
  return [ann, ben];
}

it('text that survived a deletion stays beside an inserted container', async () => {
  const [ann] = await withSurvivor();
  const survivor = ann.document.value.body[1]!;
  ann.document.change(({ body }) => {
    body.insert(1, quoted('q'));
    body.at(survivor).text.insert(0, '!');
  });
  expect(ann.shown).toBe('p("a") quote(p("q")) p("!X") p("c")');
});

it('reading such text writes nothing, and neither does assigning a copy of it', async () => {
  const [{ document }] = await withSurvivor();
  const { edits, value } = document;
  document.change((draft) => {
    const read = [...draft.body].map(({ type, attrs, text }) => `${type} ${attrs.size} ${text}`);
    expect(read).toEqual(['p 0 a', 'p 0 X', 'p 0 c']);
    Object.assign(draft, structuredClone(value));
  });
  expect(document.edits).toBe(edits);
});

it('two users who insert a paragraph before such text add no blank one', async () => {
  const users = await withSurvivor();
  for (const { document } of users) {
    document.change(({ body }) => body.insert(1, { type: 'p', text: 'n' }));
  }
  sync(...users);
  expect(users[0].shown).toBe('p("a") p("n") p("n") p("X") p("c")');
});

it('text that survived in a container gets no blank block before it', async () => {
  const [ann, ben] = await start([p('a'), quote(p('b'), p('c'), p('d'))]);
  ann.edit((tr) => tr.delete(7, 10));
  ben.edit((tr) => tr.insertText('X', 9));
  sync(ann, ben);
  ann.document.change(({ body }) => body.at(1).children.at(1).attrs.set('align', 'right'));
  expect(ann.shown).toBe('p("a") quote(p("b"), p("X"), p("d"))');
});

it('a block that replaces the end of a formatted range looks the same to every user', async () => {
  const [ann, ben] = await start([p('ab'), p('c')]);
  ann.edit((tr) => tr.addMark(1, 3, schema.mark('bold')));
  ann.edit((tr) => tr.split(2));
  ann.document.change(({ body }) => body.delete(1));
  ann.document.change(({ body }) => body.insert(1, { type: 'p', text: 'n' }));
  sync(ann, ben);
  expect(ann.document.value.body).toEqual(ben.document.value.body);
});

it('the halves of a split container are separate blocks', async () => {
  const [ann, ben] = await start([p('a'), quote(p('b'))]);
  ann.document.change(({ body }) => body.push({ type: 'p', text: 'c' }));
  ben.document.change(({ body }) => body.at(1).children.push({ type: 'p', text: 'd' }));
  sync(ann, ben);
  const { document } = ann;
  const halves = document.value.body.filter(({ type }) => type === 'quote');
  expect(new Set(halves.map((half) => document.keyOf(half))).size).toBe(2);

  document.change(({ body }) => body.at(halves[1]!).attrs.set('half', 2));
  const quotes = document.value.body.filter(({ type }) => type === 'quote');
  expect(quotes.map(({ attrs }) => attrs)).toEqual([{}, { half: 2 }]);
});

it('both halves of a split container read its attributes, and delete only their own', async () => {
  const [ann, ben] = await start([p('a'), quote(p('b'))]);
  ann.document.change(({ body }) => body.at(1).attrs.set('cite', 'x'));
  ann.document.change(({ body }) => body.push({ type: 'p', text: 'c' }));
  ben.document.change(({ body }) => body.at(1).children.push({ type: 'p', text: 'd' }));
  sync(ann, ben);

  ann.document.change(({ body }) => {
    const { attrs } = body.at(3);
    expect([attrs.size, attrs.get('cite')]).toEqual([1, 'x']);
    attrs.delete('cite');
  });
  const quotes = ann.document.value.body.filter(({ type }) => type === 'quote');
  expect(quotes.map(({ attrs }) => attrs)).toEqual([{ cite: 'x' }, {}]);
});

it('a container stays when its last child is deleted or moved out', async () => {
  const [ann] = await start([p('a'), quote(p('b')), quote(p('c'))]);
  const moved = ann.document.value.body[2]!.children[0]!;
  ann.document.change(({ body }) => {
    const { children } = body.at(1);
    children.delete(0);
    children.push({ type: 'p', text: 'n' });
    body.move(moved, 0);
  });
  expect(ann.shown).toBe('p("c") p("a") quote(p("n")) quote(p)');
});

it("an editor that joins a draft's containers leaves no blank one", async () => {
  const [ann] = await start([p('a'), p('b')]);
  ann.document.change(({ body }) => body.push(quoted('c'), quoted('d')));
  ann.edit((tr) => tr.join(11));
  expect(ann.shown).toBe('p("a") p("b") quote(p("c"), p("d"))');
});

it.each(['drafts', 'an editor'])(
  'restoring a version of content from %s keeps concurrent edits of its unchanged blocks',
  async (author) => {
    const [ann, ben] =
      author === 'drafts' ? [new User(1), new User(2)] : await start([p('a'), p('b')]);
    await Promise.resolve();
    const { document } = ann;
    if (author === 'drafts') {
      document.change(({ body }) => body.push({ type: 'p', text: 'a' }, { type: 'p', text: 'b' }));
    }
    const version = document.version();
    document.change(({ body }) => body.insert(0, quoted('q')));
    sync(ann, ben);

    const json = exportContent(document.at(version).body, schema);
    document.change(({ body }) => importContent(body, json));
    ben.edit((tr) => tr.insertText('!', tr.doc.content.size - 1));
    sync(ann, ben);
    expect(ann.shown).toBe('p("a") p("b!")');
  },
);

it('a paragraph can be assigned over a container', async () => {
  const [ann] = await start([p('a'), quote(p('b'))]);
  ann.document.change(({ body }) => body.set(1, { type: 'p', text: 'c', children: [] }));
  expect(ann.shown).toBe('p("a") p("c")');
});

it('an anchor resolves in a paragraph that a template left blank', async () => {
  const ann = new User(1);
  await Promise.resolve();
  const { document } = ann;
  document.change(({ body }) => body.push({ type: 'p' }, { type: 'p', text: 'Agenda' }));
  ann.edit((tr) => tr.split(9));
  ann.edit((tr) => tr.insertText('Hello', 1));

  const path = ['body', 0, 'text'];
  expect(positionOf(document, anchorAt(document, path, 2))).toEqual({ path, position: 2 });
});

const refill = (body: BlocksDraft, text: string): void => {
  body.at(0).children.delete(0);
  body.at(0).children.push({ type: 'p', text });
};

it.each<[string, (body: BlocksDraft) => void, object]>([
  ['refill', (body) => refill(body, 'n'), { children: { length: 2 } }],
  ['child', (body) => body.at(0).children.push({ type: 'p' }), { children: { length: 2 } }],
  ['attribute', (body) => body.at(0).attrs.set('cite', 'x'), { attrs: { cite: 'x' } }],
])(
  'a container that one change empties and refills keeps a concurrent %s',
  async (_, edit, kept) => {
    const [ann, ben] = await start([quote(p('a')), p('b')]);
    ann.document.change(({ body }) => refill(body, 'n'));
    ben.document.change(({ body }) => edit(body));
    sync(ann, ben);
    expect(ann.document.value.body).toMatchObject([{ type: 'quote', ...kept }, { type: 'p' }]);
    expect(ben.document.value).toEqual(ann.document.value);
  },
);

it('a container keeps a concurrent attribute and child while a move swaps its only block', async () => {
  const [ann, ben] = await start([quote(p('a')), p('b')]);
  const [container, outside] = ann.document.value.body;
  ann.document.change(({ body }) => {
    body.move(container!.children[0]!, 2);
    body.at(0).children.move(outside!, 0);
  });
  expect(ann.shown).toBe('quote(p("b")) p("a")');
  ben.document.change(({ body }) => {
    body.at(0).attrs.set('cite', 'x');
    body.at(0).children.push({ type: 'p', text: 'c' });
  });
  sync(ann, ben);
  expect(ann.document.value.body).toMatchObject([
    { attrs: { cite: 'x' }, children: { length: 2 } },
    { type: 'p' },
  ]);
});

it('a container keeps its key, and the edits made while it was empty, when it is refilled', async () => {
  const [ann] = await start([quote(p('a')), quote(p('b'))]);
  const { document } = ann;
  const first = document.value.body[0]!;
  document.change(({ body }) => {
    const container = body.at(first);
    container.children.delete(0);
    container.type = 'aside';
    body.at(1).children.move(first, 1);
    container.children.push({ type: 'p', text: 'n' });
  });
  expect(ann.shown).toBe('quote(p("b"), aside(p("n")))');
  expect(document.keyOf(document.value.body[0]!.children[1]!)).toBe(document.keyOf(first));

  document.undo();
  expect(ann.shown).toBe('quote(p("a")) quote(p("b"))');
});
