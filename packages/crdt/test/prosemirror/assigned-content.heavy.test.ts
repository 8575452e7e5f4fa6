/** Deleting and assigning blocks, in content from a draft, from an editor and in a stored tree. */
import { Fragment, Schema, Slice } from 'prosemirror-model';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { Document, list, pruning } from '../../src/document.ts';
import { BlockIdentities } from '../../src/editors/prosemirror/sequence/block-identities.ts';
import type {
  Block,
  BlocksDraft,
  GivenBlock,
} from '../../src/editors/prosemirror/sequence/blocks.ts';
import { content, importContent, sharedContent } from '../../src/prosemirror.ts';
import holders from '../golden/holders-0.15.0.json' with { type: 'json' };
import { changeTree } from './stored-tree.ts';
import { type Edit, HeadlessEditor, olderSpec, p, schema, start, sync, User } from './user.ts';

async function fromDraft(texts: readonly string[]): Promise<[User, User]> {
  const users: [User, User] = [new User(1), new User(2)];
  await Promise.resolve();
  users[0].document.change(({ body }) => body.push(...texts.map((text) => ({ type: 'p', text }))));
  sync(...users);
  return users;
}

async function fromTree(blocks: readonly (string | GivenBlock)[]): Promise<[User, User]> {
  const users = await fromDraft([]);
  const given = blocks.map((text) => (typeof text === 'string' ? { type: 'p', text } : text));
  changeTree(users[0].document, (body) => body.push(...given));
  sync(...users);
  return users;
}

/** Creates blocks through a draft, or as the items of a stored tree. */
type Program = (document: User['document'], edit: (body: BlocksDraft) => unknown) => unknown;
const changeDraft: Program = (document, edit) => document.change(({ body }) => edit(body));

const fromEditor = (texts: readonly string[]) => start(texts.map((text) => p(text)));
const assignToDraft = (document: User['document'], body: readonly Block[]) =>
  document.change((draft) => Object.assign(draft, { body }));
const assignState = (document: User['document'], body: readonly Block[]) =>
  document.assign(() => ({ body }));

afterEach(() => void vi.restoreAllMocks());

describe.each([
  ['a draft', fromDraft],
  ['an editor', fromEditor],
  ['a stored tree', fromTree],
])('in content from %s', (_, open) => {
  it.each<[string, (document: User['document']) => unknown]>([
    ['delete', (document) => document.change(({ body }) => body.delete(1))],
    ['an assignment', (document) => assignToDraft(document, document.value.body.slice(0, 1))],
    ['assign', (document) => assignState(document, document.value.body.slice(0, 1))],
  ])('%s keeps the paragraphs that were concurrently written below a line', async (_, remove) => {
    const [ann, ben] = await open(['Minutes', 'Not started']);
    for (const text of ['one', 'two']) {
      ben.edit((tr) => tr.split(tr.doc.content.size - 1));
      ben.edit((tr) => tr.insertText(text, tr.doc.content.size - 1));
    }
    remove(ann.document);
    sync(ann, ben);
    expect(ann.shown).toBe('p("Minutes") p("one") p("two")');
  });

  it('two drafts of one field both see a deletion', async () => {
    const [ann] = await open(['a', 'b', 'c']);
    ann.document.change((draft) => {
      const { body } = draft;
      const last = body.at(2);
      draft.body.delete(0);
      body.insert(1, { type: 'p', text: `${body.length}` });
      last.text.insert(1, '!');
    });
    expect(ann.shown).toBe('p("b") p("2") p("c!")');
  });

  it('an earlier value is written back, unless a draft gets its blocks in a new array', async () => {
    const [ann] = await open(['a', 'b']);
    const { body } = ann.document.value;
    ann.edit((tr) => tr.insertText('!', 2));
    assignToDraft(ann.document, [...body]);
    expect(ann.shown).toBe('p("a!") p("b")');
    assignState(ann.document, [...body]);
    expect(ann.shown).toBe('p("a") p("b")');
    ann.edit((tr) => tr.insertText('!', 2));
    assignToDraft(ann.document, body);
    expect(ann.shown).toBe('p("a") p("b")');
  });

  it('assign moves a block out of a container, with a concurrent edit', async () => {
    const [ann, ben] = await open(['a']);
    ann.document.change(({ body }) => body.push({ type: 'quote', children: [{ type: 'p' }] }));
    sync(ann, ben);
    const before = ann.document.value.body;
    ben.edit((tr) => tr.insertText('!', 2));
    ann.document.change(({ body }) => body.at(1).children.move(before[0]!, 0));
    expect(ann.shown).toBe('quote(p("a"), p)');
    assignState(ann.document, before);
    sync(ann, ben);
    expect(ann.shown).toBe('p("a!") quote(p)');
  });

  it.each([
    ['an assignment', assignToDraft],
    ['assign', assignState],
  ])('%s removes and restores many paragraphs with a few parses', async (_, store) => {
    const [ann] = await open(Array.from({ length: 60 }, (_, nth) => `line ${nth}`));
    const { document } = ann;
    const long = document.value.body;
    const parses = vi.spyOn(BlockIdentities.prototype, 'reset');
    for (const body of [long.filter((_, nth) => nth % 2 === 0), long.slice(0, 1), long]) {
      parses.mockClear();
      store(document, body);
      expect(document.value.body).toEqual(body);
      expect(parses.mock.calls.length).toBeLessThanOrEqual(4);
    }
  });
});

it('drafts edit the content that they began without a parse for each block', async () => {
  const [{ document }] = await fromDraft(['first']);
  const parses = vi.spyOn(BlockIdentities.prototype, 'reset');
  document.change(({ body }) => {
    for (let nth = 0; nth < 20; nth += 1) body.push({ type: 'p', text: `${nth}` });
    for (const block of body) block.attrs.set('align', `${block.text}`);
    body.move(0, 20);
  });
  expect(document.value.body.at(-1)?.attrs).toEqual({ align: 'first' });
  expect(parses).not.toHaveBeenCalled();
});

it('drafts delete and refill the content that they began without a parse for each block', async () => {
  const [{ document }] = await fromDraft(Array.from({ length: 20 }, (_, nth) => `${nth}`));
  const parses = vi.spyOn(BlockIdentities.prototype, 'reset');
  document.change(({ body }) => {
    for (let index = 0; index < 10; index += 1) body.delete(index);
    body.delete(1, 8);
    for (const text of ['a', 'b', 'c']) body.insert(1, { type: 'p', text });
    body.move(0, 4);
  });
  expect(document.value.body.map(({ text }) => text[0]?.text).join()).toBe('c,b,a,19,1');
  expect(parses).not.toHaveBeenCalled();
});

it('a draft edits many containers without a parse for each', async () => {
  const [{ document }] = await fromDraft([]);
  const quotes = Array.from({ length: 20 }, () => ({ type: 'quote', children: [{ type: 'p' }] }));
  document.change(({ body }) => body.push(...quotes));
  const parses = vi.spyOn(BlockIdentities.prototype, 'reset');
  document.change(({ body }) => {
    for (const quote of body) quote.children.set(0, { attrs: { align: 'right' }, text: 'a' });
  });
  expect(document.value.body).toMatchObject(
    Array(20).fill({ children: [{ attrs: { align: 'right' }, text: [{ text: 'a' }] }] }),
  );
  expect(parses.mock.calls.length).toBeLessThanOrEqual(1);
});

it.each<[string, (body: BlocksDraft, quotes: readonly Block[]) => void, string]>([
  [
    'refills',
    (body) => {
      for (const { children } of body) {
        children.delete(0);
        children.push({ type: 'p', text: 'new' });
      }
    },
    'quote(p("new"))',
  ],
  [
    'unwraps',
    (body, quotes) => {
      for (const [index, quote] of quotes.entries()) {
        body.move(quote.children[0]!, index + 1);
        body.delete(index);
      }
    },
    'p("a")',
  ],
])('a loop %s many containers without a parse for each', async (_, loop, expected) => {
  const [ann] = await fromDraft([]);
  const { document } = ann;
  const quote = { type: 'quote', children: [{ type: 'p', text: 'a' }] };
  document.change(({ body }) => body.push(...Array(20).fill(quote)));
  const quotes = document.value.body;
  const parses = vi.spyOn(BlockIdentities.prototype, 'reset');
  document.change(({ body }) => loop(body, quotes));
  expect(parses.mock.calls.length).toBeLessThanOrEqual(2);
  expect(ann.shown).toBe(Array(20).fill(expected).join(' '));
  expect(new User(3, schema, [], document.save()).document.value).toEqual(document.value);
});

it.each(['delete', 'move'])('a container stays if a %s takes its last child', async (how) => {
  const [{ document }] = await fromDraft([]);
  document.change(({ body }) => body.push({ type: 'quote', children: [{}, {}] }));
  const last = document.value.body[0]!.children[1]!;
  document.change(({ body }) => {
    body.at(0).children.delete(0);
    if (how === 'move') body.move(last, 1);
    else body.at(0).children.delete(0);
  });
  expect(document.value.body[0]).toMatchObject({ type: 'quote', children: [] });
});

it("undo restores a deleted block's attributes, and pruning drops them", () => {
  const document = new Document({ replica: 1, schema: { body: content(schema) }, pruning });
  const attrs = { src: Array.from({ length: 2000 }, (_, nth) => nth ** 3).join() };
  document.change(({ body }) => body.push({ attrs }, { text: 'a' }));
  document.change(({ body }) => body.delete(0));
  document.undo();
  expect(document.value.body[0]?.attrs).toEqual(attrs);
  document.redo();
  document.clearUndo();
  document.prune(new Map());
  expect(document.save().length).toBeLessThan(1000);
});

it('a deleted block can be neither read nor moved', async () => {
  const [{ document }] = await fromDraft(['a', 'b']);
  const first = document.value.body[0]!;
  document.change(({ body }) => {
    const block = body.at(0);
    body.delete(0);
    expect(body.indexOf(first)).toBe(-1);
    expect(() => `${block.text}`).toThrow('the block was deleted');
    expect(() => body.move(first, 0)).toThrow('not in this list');
  });
});

describe('in content from a draft', () => {
  it('the deletion of a container wins over a move out of it, but not over typing', async () => {
    const [ann, ben] = await fromDraft([]);
    const children = ['a', 'b'].map((text) => ({ type: 'p', text }));
    ann.document.change(({ body }) => body.push({ type: 'quote', children }));
    sync(ann, ben);
    ann.document.change(({ body }) => body.delete(0));
    ben.document.change(({ body }) => body.move(ben.document.value.body[0]!.children[1]!, 1));
    ben.document.change(({ body }) => body.at(1).text.insert(1, '!'));
    sync(ann, ben);
    expect(ann.shown).toBe('quote(p("!"))');
  });

  it('a deletion keeps what is concurrently typed in the block', async () => {
    const [ann, ben] = await fromDraft(['a', 'b']);
    ann.document.change(({ body }) => body.delete(0));
    ben.document.change(({ body }) => body.at(0).text.insert(1, '!'));
    sync(ann, ben);
    expect(ann.shown).toBe('p("!") p("b")');
  });

  it("a block is gone once its creation and a colleague's deletion are undone", async () => {
    const [ann, ben] = await fromDraft(['a']);
    ben.document.apply(ann.document.change(({ body }) => body.push({ type: 'p', text: 'b' })));
    ann.document.apply(ben.document.change(({ body }) => body.delete(1)));
    for (const { document } of [ann, ben]) document.undo();
    sync(ann, ben);
    expect(ann.shown).toBe('p("a")');
  });

  it('pruning drops the deleted blocks', () => {
    const document = new Document({ replica: 1, schema: { body: content(schema) }, pruning });
    document.change(({ body }) => body.push(...Array(1000).fill({ text: 'a' })));
    document.change(({ body }) => body.delete(1, 999));
    document.clearUndo();
    document.prune(new Map());
    expect(document.updateSince().length).toBeLessThan(200);
    expect(document.save().length).toBeLessThan(400);
  });

  it('a change reports the path of the whole field', async () => {
    const [{ document }] = await fromDraft(['a', 'b']);
    document.change(({ body }) => body.delete(0));
    const paths: unknown[] = [];
    document.onChange((change) => paths.push(...change.paths));
    document.change(({ body }) => body.at(0).text.insert(0, '!'));
    expect(paths).toEqual([['body']]);
  });
});

describe('a paragraph that an editor adds after a block of a stored tree', () => {
  it.each<[string, Edit]>([
    ['Enter at the end of that block', (tr) => tr.split(2).insertText('new', 4)],
    ['Enter at the start of the next', (tr) => tr.split(4).insertText('new', 4)],
    ['an insertion', (tr) => tr.insert(3, p('new'))],
    ['a paste', (tr) => tr.replace(2, 2, new Slice(Fragment.from([p(), p('new')]), 1, 1))],
  ])('outlives that block, if it comes from %s', async (_, add) => {
    const [ann, ben] = await fromTree(['a', 'b']);
    ben.edit((tr) => tr.insert(6, p('end')));
    ben.edit(add);
    ann.document.change(({ body }) => body.delete(0));
    sync(ann, ben);
    expect(ann.shown).toBe('p("new") p("b") p("end")');
  });

  it('keeps what a colleague types in it while it is undone', async () => {
    const [ann, ben] = await fromTree(['a']);
    ben.edit((tr) => tr.split(2));
    sync(ann, ben);
    ann.edit((tr) => tr.insertText('typed', 4));
    ben.undo();
    sync(ann, ben);
    expect(ben.shown).toBe('p("atyped")');
  });

  it('does not keep its card alive once it is undone', async () => {
    const document = new Document({
      replica: 1,
      schema: { cards: list({ body: content(schema) }) },
    });
    document.change(({ cards }) => cards.push({ body: [{ type: 'p', text: 'a' }] }));
    const editor = new HeadlessEditor(schema, [
      sharedContent(document, ['cards', document.keyOf(document.value.cards[0]!), 'body']),
    ]);
    await Promise.resolve();
    editor.edit((tr) => tr.split(2));
    document.undo();
    document.undo();
    expect(document.value.cards).toEqual([]);
  });

  it('leaves typing in that block without a parse, once Backspace has removed it', async () => {
    const [ann] = await fromTree(['a']);
    ann.edit((tr) => tr.split(2));
    ann.edit((tr) => tr.join(3));
    const parses = vi.spyOn(BlockIdentities.prototype, 'reset');
    ann.edit((tr) => tr.insertText('!', 2));
    expect(parses).not.toHaveBeenCalled();
  });
});

describe('the blocks that an editor adds after a nested block of a stored tree', () => {
  const quote = (...children: object[]) => ({ type: 'quote', children });
  const line = (text: string) => ({ type: 'p', text });
  const enterAfterB: Edit = (tr) => tr.split(8, 2).insertText('new', 12);
  const leaveQuotes: Edit = (tr) => tr.split(8).lift(tr.doc.resolve(10).blockRange()!, 0);

  it.each<[string, Edit, (body: BlocksDraft, blocks: readonly Block[]) => void]>([
    [
      'that block',
      (tr) => tr.split(8).insertText('new', 10),
      (body) => body.at(0).children.at(1).children.delete(0),
    ],
    ['the container that ends with it', enterAfterB, (body) => body.at(0).children.delete(1)],
    [
      'the last child of the container that they follow',
      (tr) => leaveQuotes(tr).insertText('new', 12),
      (body) => body.at(0).children.delete(1),
    ],
    ['the container that they follow', (tr) => tr.insert(11, p('new')), (body) => body.delete(0)],
    [
      'a block in the middle of a container',
      (tr) => tr.split(3).insertText('new', 5),
      (body) => body.at(0).children.delete(0),
    ],
    [
      'the container in whose middle they are',
      (tr) => tr.split(3).insertText('new', 5),
      (body) => body.delete(0),
    ],
    [
      'the container out of which that block is moved',
      (tr) => tr.split(3).insertText('new', 5),
      (body, [container]) => {
        body.move(container!.children[0]!, 1);
        body.delete(0);
      },
    ],
  ])('outlive %s', async (_, add, remove) => {
    const blocks = [quote(line('a'), quote(line('bb')))];
    for (const [ann, ben] of [await fromTree(blocks), await fromDraft([])]) {
      if (ann.document.value.body.length === 0) {
        ben.document.apply(ann.document.change(({ body }) => body.push(...blocks)));
      }
      ben.edit(add);
      changeDraft(ann.document, (body) => remove(body, ann.document.value.body));
      sync(ann, ben);
      expect(ann.shown).toContain('p("new")');
    }
  });

  it.each([true, false])(
    'stay in place if an earlier one is undone (in sync: %s)',
    async (isInSync) => {
      const [ann, ben] = await fromTree([quote(quote(line('a'), line('b')), line('c'))]);
      ben.edit((tr) => tr.insert(5, p('Ben')));
      sync(ann, ben);
      ann.edit((tr) => tr.insert(10, p('Ann')));
      if (isInSync) sync(ann, ben);
      ben.document.undo();
      sync(ann, ben);
      expect(ann.shown).toBe('quote(quote(p("a"), p("Ann"), p("b")), p("c"))');
      ben.document.redo();
      sync(ann, ben);
      expect(ann.shown).toBe('quote(quote(p("a"), p("Ben"), p("Ann"), p("b")), p("c"))');
    },
  );

  it('keep their container alive when its creation is undone', async () => {
    const [ann, ben] = await fromDraft([]);
    const program = changeTree(ann.document, (body) =>
      body.push(quote(quote(line('a'), line('b')), line('c'))),
    );
    sync(ann, ben);
    ben.edit((tr) => tr.insert(5, p('Ben')));
    sync(ann, ben);
    program.apply(ben.document.updateSince());
    ann.document.apply(program.undo());
    expect(ann.shown).toMatch(/^quote\(quote\(.*"Ben"/);
  });

  it('do not keep their container alive once they are undone', async () => {
    const [ann, ben] = await fromDraft([]);
    const before = ann.shown;
    const program = changeTree(ann.document, (body) =>
      body.push(quote(quote(line('a'), line('b')), line('c'))),
    );
    sync(ann, ben);
    ben.edit((tr) => tr.insert(5, p('Ben')));
    ben.document.undo();
    sync(ann, ben);
    program.apply(ben.document.updateSince());
    ann.document.apply(program.undo());
    expect(ann.shown).toBe(before);
  });

  it('outlive it even if they are added one by one, before and after each other', async () => {
    const [ann, ben] = await fromTree([quote(line('a'), quote(line('bb')))]);
    ben.edit((tr) => tr.insert(11, p('2')));
    ben.edit((tr) => tr.insert(14, p('3')));
    ben.edit((tr) => tr.insert(11, p('1')));
    ann.document.change(({ body }) => body.delete(0));
    sync(ann, ben);
    expect(ann.shown).toBe('p("1") p("2") p("3")');
  });
});

it('a stored tree with holders opens, and takes new blocks after its leaves', async () => {
  const ann = new User(3, schema, [], Uint8Array.fromBase64(holders.saved));
  await Promise.resolve();
  expect(ann.shown).toBe(holders.shown);
  ann.edit((tr) => tr.insert(12, p('2')).insert(3, p('1')));
  const expected = holders.shown.replace('p("aa")', 'p("1") $&').replace('p("bb")', 'p("2"), $&');
  expect(ann.shown).toBe(expected);
  const loaded = new User(4, schema, [], ann.document.save());
  expect(loaded.document.value).toEqual(ann.document.value);
});

describe.each([
  ['a draft', changeDraft],
  ['a stored tree', changeTree],
])('a line that Enter adds in a table from %s', (_, create) => {
  const tables = new Schema({
    ...olderSpec,
    nodes: {
      ...olderSpec.nodes,
      table: { group: 'block', content: 'row+', tableRole: 'table' },
      row: { content: 'cell+', tableRole: 'row' },
      cell: { content: 'block+', tableRole: 'cell' },
    },
  });
  const line = (text: string) => ({ type: 'p', text });
  const row = (...children: object[]) => ({ type: 'row', children: [{ type: 'cell', children }] });
  const blank = (type: string) => tables.nodes[type]!.createAndFill()!;
  const [endOfA, endOfB, endOfC] = [5, 8, 16];

  it.each<[string, number, (ann: User) => unknown, string]>([
    [
      'stays in its cell if another editor adds a column',
      endOfB,
      (ann) => ann.edit((tr) => tr.insert(endOfB + 2, blank('cell'))),
      'table(row(cell(p("a"), p("b"), p("new")), cell(p)), row(cell(quote(p("c")))))',
    ],
    [
      'stays in its cell if another editor adds a row',
      endOfB,
      (ann) => ann.edit((tr) => tr.insert(endOfB + 3, blank('row'))),
      'table(row(cell(p("a"), p("b"), p("new"))), row(cell(p)), row(cell(quote(p("c")))))',
    ],
    [
      'stays in a container that ends the cell',
      endOfC,
      (ann) => ann.edit((tr) => tr.insert(endOfC + 3, blank('cell'))),
      'table(row(cell(p("a"), p("b"))), row(cell(quote(p("c"), p("new"))), cell(p)))',
    ],
    [
      'outlives its row if it ends the cell',
      endOfB,
      (ann) => ann.document.change(({ body }) => body.at(0).children.delete(0)),
      'table(row(cell(p("new"))), row(cell(quote(p("c")))))',
    ],
    [
      'outlives its row if it is in the middle of the cell',
      endOfA,
      (ann) => ann.document.change(({ body }) => body.at(0).children.delete(0)),
      'table(row(cell(p("new"))), row(cell(quote(p("c")))))',
    ],
  ])('%s', async (_, position, change, expected) => {
    for (const replica of [1, 3]) {
      const [ann, ben] = [new User(replica, tables), new User(2, tables)];
      await Promise.resolve();
      const children = [row(line('a'), line('b')), row({ type: 'quote', children: [line('c')] })];
      create(ann.document, (body) => body.push({ type: 'table', children }));
      sync(ann, ben);
      ben.edit((tr) => tr.split(position).insertText('new', position + 2));
      change(ann);
      sync(ann, ben);
      expect(ann.shown).toBe(expected);
    }
  });
});

describe('the current type of a block from a draft', () => {
  it('makes an undo step if it is assigned alone', async () => {
    const [ann] = await fromDraft(['a']);
    ann.document.change(({ body }) => (body.at(0).type = 'p'));
    ann.document.undo();
    expect(ann.shown).toBe('p("a")');
  });

  it.each<[string, (document: User['document']) => Uint8Array]>([
    ['set', (document) => document.change(({ body }) => body.set(0, { type: 'p' }))],
    ['an assignment', (document) => assignToDraft(document, structuredClone(document.value.body))],
    ['assign', (document) => assignState(document, structuredClone(document.value.body))],
  ])('is not written as a part of its block, through %s', async (_, store) => {
    const [{ document }] = await fromDraft(['a']);
    expect(store(document)).toHaveLength(0);
  });
});

it('a draft keeps concurrent typing in a block of a stored tree', async () => {
  const [ann, ben] = await fromTree(['a', 'b']);
  ben.edit((tr) => tr.insert(0, p('first')));
  sync(ann, ben);
  ben.edit((tr) => tr.insertText('typed', 9));
  ann.document.change(({ body }) => {
    body.delete(0);
    body.delete(0);
  });
  sync(ann, ben);
  expect(ann.shown).toBe('p("typed") p("b")');
});

it('a tree item that got text and children concurrently stays when it loses its text', async () => {
  const [ann, ben] = await fromTree(['']);
  changeTree(ann.document, (body) => body.at(0).children.push({ type: 'p', text: 'child' }));
  ben.edit((tr) => tr.insertText('a', 1));
  sync(ann, ben);
  const [block, container] = ann.document.value.body;
  ann.document.change(({ body }) => body.set(0, { text: '' }));
  const loaded = new User(3, schema, [], ann.document.save());
  expect(loaded.document.value.body).toEqual([{ ...block, text: [] }, container]);
});

it('move refuses a block of another field, whose text would stay behind', () => {
  const body = content(schema);
  const document = new Document({ replica: 1, schema: { inbox: body, archive: body } });
  document.change(({ inbox }) => importContent(inbox, schema.node('doc', null, p('a')).toJSON()));
  const move = () => document.change(({ archive }) => archive.move(document.value.inbox[0]!, 0));
  expect(move).toThrow('not in this list');
});
