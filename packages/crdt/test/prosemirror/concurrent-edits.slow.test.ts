/** Concurrent structural edits, schemas, editor state, and the API over edited content. */
import { readFileSync } from 'node:fs';
import { type Node, Schema } from 'prosemirror-model';
import {
  type EditorState,
  NodeSelection,
  Plugin,
  TextSelection,
  type Transaction,
} from 'prosemirror-state';
import { addColumnAfter, addRowAfter, tableEditing, tableNodes } from 'prosemirror-tables';
import { Decoration, DecorationSet } from 'prosemirror-view';
import { describe, expect, it, vi } from 'vitest';
import { anchorAt, positionOf } from '../../src/document.ts';
import type { Block } from '../../src/prosemirror.ts';
import { type Edit, older, olderSpec, p, schema, start, sync, User } from './user.ts';

const wrap =
  (position: number): Edit =>
  (tr) =>
    tr.wrap(tr.doc.resolve(position).blockRange()!, [{ type: tr.doc.type.schema.nodes.quote! }]);
const link = (href: string) => schema.mark('link', { href });
const image = schema.node('image', { src: 'a.png' });
const wordsOf = ({ text }: Block): string => text.map((span) => span.text).join('');

describe.each([
  [1, 2],
  [2, 1],
])('concurrent edits of replicas %i and %i both apply:', (first, second) => {
  it.each<[string, Node[], Edit, Edit, string]>([
    [
      'join and typing',
      [p('ab'), p('cd')],
      (tr) => tr.join(4),
      (tr) => tr.insertText('!', 7),
      'p("abcd!")',
    ],
    ['two splits', [p('abc')], (tr) => tr.split(2), (tr) => tr.split(3), 'p("a") p("b") p("c")'],
    [
      'split and replacement',
      [p('abc')],
      (tr) => tr.split(2),
      (tr) => tr.insertText('X', 3, 4),
      'p("a") p("bX")',
    ],
    ['wrap and typing', [p('ab')], wrap(1), (tr) => tr.insertText('!', 3), 'quote(p("ab!"))'],
    [
      'lift and typing',
      [schema.node('quote', null, p('ab'))],
      (tr) => tr.lift(tr.doc.resolve(2).blockRange()!, 0),
      (tr) => tr.insertText('!', 4),
      'p("ab!")',
    ],
    [
      'a new container type and a split',
      [schema.node('quote', null, p('ab'))],
      (tr) => tr.setNodeMarkup(0, schema.nodes.aside),
      (tr) => tr.split(3),
      'aside(p("a"), p("b"))',
    ],
    [
      'a move and a split',
      [p('x'), p('ab'), p('y')],
      (tr) => tr.delete(3, 7).insert(0, tr.before.child(1)),
      (tr) => tr.split(5),
      'p("a") p("b") p("x") p("y")',
    ],
    [
      'two replacements and a deletion between them',
      [p('a-b-a')],
      (tr) => tr.insertText('X', 5, 6).insertText('X', 1, 2),
      (tr) => tr.delete(3, 5),
      'p("X-X")',
    ],
    [
      'typing between inline nodes and a new one',
      [p(image, image)],
      (tr) => tr.insertText('a', 2),
      (tr) => tr.insert(3, image),
      'p(image, "a", image, image)',
    ],
    [
      'typing in one inline node',
      [p(schema.node('note', null, schema.text('n')))],
      (tr) => tr.insertText('a', 2),
      (tr) => tr.insertText('b', 3),
      'p(note("anb"))',
    ],
    [
      'unlinking one word and linking another',
      [p(schema.text('a', [link('/a')]), ' b')],
      (tr) => tr.removeMark(1, 2),
      (tr) => tr.addMark(3, 4, link('/b')),
      'p("a ", link("b"))',
    ],
    [
      'overlapping comments',
      [p('abc')],
      (tr) => tr.addMark(1, 3, schema.mark('comment', { id: 1 })),
      (tr) => tr.addMark(2, 4, schema.mark('comment', { id: 2 })),
      'p(comment("a"), comment(comment("b")), comment("c"))',
    ],
  ])('%s', async (_, blocks, anns, bens, expected) => {
    const [ann, ben] = await start(blocks, new User(first), new User(second));
    ann.edit(anns);
    ben.edit(bens);
    sync(ann, ben);
    expect([ann.shown, ben.shown]).toEqual([expected, expected]);
  });
});

describe('undo', () => {
  it.each([
    ['ac', 'p("abc")'],
    ['a', 'p("ab")'],
  ])('of a split of %s keeps what another user typed in the new block', async (text, expected) => {
    const [ann, ben] = await start([p(text)]);
    ann.edit((tr) => tr.split(2));
    sync(ann, ben);
    ben.edit((tr) => tr.insertText('b', 4));
    sync(ann, ben);
    ann.undo();
    expect(ann.shown).toBe(expected);
  });

  it('skips a transaction with addToHistory: false', async () => {
    const [ann] = await start([p('a')]);
    ann.edit((tr) => tr.insertText('b', 2));
    ann.edit((tr) => tr.insertText('c', 3).setMeta('addToHistory', false));
    ann.undo();
    expect(ann.shown).toBe('p("ac")');
  });
});

describe('a schema', () => {
  it.each<[string, Edit]>([
    ['a mark on a block', (tr) => tr.addNodeMark(0, schema.mark('comment', { id: 1 }))],
    ['an attribute of the top node', (tr) => tr.setDocAttribute('lang', 'de')],
    ['a null attribute', (tr) => tr.setNodeAttribute(0, 'align', null)],
    ['an attribute of an inline node', (tr) => tr.setNodeAttribute(2, 'src', 'b.png')],
  ])('keeps %s', async (_, make) => {
    const [ann, ben] = await start([p('a', image)]);
    const change = make(ann.state.tr);
    ann.dispatch(change);
    sync(ann, ben);
    expect(ben.state.doc.toJSON()).toEqual(change.doc.toJSON());
  });

  it('that is older preserves the nodes and marks that it does not know', async () => {
    const line = p(schema.text('ab', [schema.mark('italic')]));
    const [ann, ben] = await start(
      [line, schema.node('aside', null, p(schema.node('mention')))],
      new User(1),
      new User(2, older),
    );
    ben.edit((tr) => tr.split(2));
    sync(ann, ben);
    expect(ann.shown).toBe('p(italic("a")) p(italic("b")) aside(p(mention))');
  });
});

describe('local editor state', () => {
  it('survives remote edits around it', async () => {
    const highlights = new Plugin<DecorationSet>({
      state: {
        init: () => DecorationSet.empty,
        apply: (tr, set) => tr.getMeta('highlights') ?? set.map(tr.mapping, tr.doc),
      },
    });
    const [ann, ben] = await start([p('ab', image, 'c')], new User(1, schema, [highlights]));
    ann.edit((tr) =>
      tr.setMeta('highlights', DecorationSet.create(tr.doc, [Decoration.inline(2, 3, {})])),
    );
    ann.edit((tr) => tr.setSelection(NodeSelection.create(tr.doc, 3)));
    ben.edit((tr) => tr.insertText('>', 5).insertText('<', 1));
    sync(ann, ben);
    expect(ann.state.selection.toJSON()).toEqual({ type: 'node', anchor: 4 });
    expect(highlights.getState(ann.state)?.find()).toMatchObject([{ from: 3, to: 4 }]);
    ann.edit((tr) =>
      tr.setSelection(TextSelection.create(tr.doc, 1)).addStoredMark(schema.mark('bold')),
    );
    ben.edit((tr) => tr.split(3));
    sync(ann, ben);
    expect(ann.state.storedMarks).toEqual([schema.mark('bold')]);
  });

  it('keeps an edit made directly after the plugins changed', async () => {
    const [ann, ben] = await start([p('a')]);
    ann.recreatePluginView();
    ann.edit((tr) => tr.insertText('b', 2));
    sync(ann, ben);
    expect(ben.shown).toBe('p("ab")');
  });
});

describe('a document of release 0.2.0', () => {
  const file = new URL('../golden/prosemirror-0.2.0.json', import.meta.url);
  const golden = JSON.parse(readFileSync(file, 'utf8'));
  const open = (replica: number): User =>
    new User(replica, older, [], Buffer.from(golden.saved, 'hex'));

  it('opens whole, without a write', async () => {
    const ann = open(1);
    await Promise.resolve();
    expect(ann.state.doc.toJSON().content).toEqual(golden.editor.content);
    expect(ann.document.value).toEqual(golden.value);
    expect(ann.document.edits).toBe(0);
  });

  it('merges the edits of two users who open it concurrently', async () => {
    const [ann, ben] = [open(1), open(2)];
    await Promise.resolve();
    ann.edit((tr) => tr.join(9));
    ben.edit((tr) => tr.insertText('!', 15).split(5));
    sync(ann, ben);
    const expected = 'p("one ") p(bold("two"), "three!") quote(p(link("four"), image), rule)';
    expect([ann.shown, ben.shown]).toEqual([expected, expected]);
  });
});

describe('content that an editor wrote', () => {
  it('can be edited through the draft', async () => {
    const [ann] = await start([p('a'), p('b'), p('c')]);
    const { document } = ann;
    const moved = document.value.body[2]!;
    const key = document.keyOf(moved);
    document.change(({ body }) => {
      body.at(1).text.insert(1, '!');
      body.at(1).text.mark(0, 1, 'bold');
      body.push({ type: 'quote', children: [{ type: 'p', text: 'd' }] });
      body.at(3).children.move(moved, 0);
      body.delete(0);
    });
    expect(ann.shown).toBe('p(bold("b"), "!") quote(p("c"), p("d"))');
    expect(document.keyOf(document.value.body[1]!.children[0]!)).toBe(key);
    document.change((draft) => Object.assign(draft, { body: document.value.body.toReversed() }));
    expect(ann.shown).toBe('quote(p("c"), p("d")) p(bold("b"), "!")');
    document.undo();
    document.undo();
    expect(ann.shown).toBe('p("a") p("b") p("c")');
  });

  it('stores block delimiters in the text of a draft as U+FFFD', () => {
    const { document } = new User(1);
    document.change(({ body }) => {
      body.push({ type: 'p', text: 'a\uFDD0b' }, { type: 'p' });
      body.at(0).text.insert(3, '\uFDD1c');
      body.at(1).text.set('\uFDD2');
    });
    const texts = document.value.body.map(({ text }) => text[0]?.text);
    expect(texts).toEqual(['a\uFFFDb\uFFFDc', '\uFFFD']);
  });

  it('has anchors that follow a split, and reports changes at its field', async () => {
    const [ann] = await start([p('a'), p('bcd')]);
    const anchor = anchorAt(ann.document, ['body', 1, 'text'], 2);
    const paths: unknown[] = [];
    ann.document.onChange((change) => paths.push(...change.paths));
    ann.edit((tr) => tr.split(5));
    expect(positionOf(ann.document, anchor)).toEqual({ path: ['body', 2, 'text'], position: 1 });
    expect(new Set(paths.map(String))).toEqual(new Set(['body']));
  });

  it('keeps its structure when the history is pruned', async () => {
    const [ann] = await start([p('a'), p('bc'), p('d')]);
    ann.edit((tr) => tr.delete(7, 10).insert(0, tr.before.child(2)));
    ann.edit((tr) => wrap(7)(tr.split(8)));
    ann.document.clearUndo();
    expect(ann.document.prune(new Map())).toBeGreaterThan(0);
    const ben = new User(2, schema, [], ann.document.save());
    await Promise.resolve();
    expect(ben.shown).toBe('p("d") p("a") quote(p("b")) p("c")');
    expect(ben.document.value.body.map(wordsOf)).toEqual(['d', 'a', '', 'c']);
  });
});

describe('other plugins and schemas', () => {
  const extended = new Schema({
    nodes: {
      ...olderSpec.nodes,
      ...tableNodes({ tableGroup: 'block', cellContent: 'p+', cellAttributes: {} }),
      footnote: { group: 'inline', inline: true, content: 'p+' },
      figure: { group: 'block', attrs: { width: { default: undefined } } },
    },
    marks: olderSpec.marks,
  });
  const line = (text: string): Node => extended.node('p', null, extended.text(text));
  const startWith = (block: Node, plugins: readonly Plugin[] = []): Promise<[User, User]> =>
    start([block], new User(1, extended, plugins), new User(2, extended, plugins));

  it('keeps a remote edit that filterTransaction rejects', async () => {
    const lock = new Plugin({
      filterTransaction: ({ doc, before }) => doc.child(0).eq(before.child(0)),
    });
    const [ann, ben] = await start([p('a'), p('b')], new User(1), new User(2, schema, [lock]));
    ann.edit((tr) => tr.insertText('A', 1));
    sync(ann, ben);
    ben.edit((tr) => tr.insertText('refused', 1));
    ben.edit((tr) => tr.insertText('B', 5));
    sync(ann, ben);
    expect([ann.shown, ben.shown]).toEqual(['p("Aa") p("Bb")', 'p("Aa") p("Bb")']);
  });

  it('writes nothing when remote edits reach the editor late', async () => {
    const [ann, ben] = await start([p('a')]);
    const held: EditorState[] = (ben.held = []);
    for (const text of ['b', 'c']) {
      ann.edit((tr) => tr.insertText(text, 1));
      sync(ann, ben);
    }
    for (const state of held) ben.updateState(state);
    expect(ben.shown).toBe('p("cba")');
    expect(ben.document.version()).toEqual(ann.document.version());
  });

  it('writes nothing from a read-only editor to whose late renderings a plugin appends', async () => {
    const trailing = new Plugin({
      appendTransaction: (_, __, { doc, tr }) =>
        doc.lastChild?.childCount ? tr.insert(doc.content.size, p()) : null,
    });
    const [ann, ben] = await start([p()], new User(1), new User(2, schema, [trailing]));
    ben.editable = false;
    for (const text of ['a', 'b', 'c']) {
      const held: Transaction[] = [];
      const late = vi.spyOn(ben, 'dispatch').mockImplementation((change) => void held.push(change));
      ann.edit((tr) => tr.insertText(text, 1));
      sync(ann, ben);
      for (const change of held) ben.updateState(ben.state.apply(change));
      late.mockRestore();
    }
    expect([ben.document.edits, ben.shown]).toEqual([0, 'p("cba") p']);
  });

  it('settles a table after a concurrent new row and new column', async () => {
    const cell = (text: string): Node => extended.node('table_cell', null, line(text));
    const row = (text: string): Node => extended.node('table_row', null, [cell(text), cell('z')]);
    const table = extended.node('table', null, [row('a'), row('b')]);
    const [ann, ben] = await startWith(table, [tableEditing()]);
    const cells = ({ state }: User): string[][] =>
      state.doc.child(0).children.map((each) => each.children.map((cell) => cell.textContent));
    for (const user of [ann, ben])
      user.edit((tr) => tr.setSelection(TextSelection.create(tr.doc, 4)));
    addRowAfter(ann.state, ann.dispatch);
    addColumnAfter(ben.state, ben.dispatch);
    for (let round = 0; round < 3; round += 1) sync(ann, ben);
    expect(cells(ann)).toEqual([
      ['a', '', 'z'],
      ['', '', ''],
      ['b', '', 'z'],
    ]);
    ben.edit((tr) => tr.insertText('x', 28));
    sync(ann, ben);
    expect(cells(ann)).toEqual([
      ['a', '', 'z'],
      ['', '', 'x'],
      ['b', '', 'z'],
    ]);
    expect(ben.shown).toBe(ann.shown);
  });

  it('merges edits of blocks inside an inline node', async () => {
    const footnote = extended.node('footnote', null, line('ab'));
    const [ann, ben] = await startWith(extended.node('p', null, footnote));
    ann.edit((tr) => tr.split(4));
    ben.edit((tr) => tr.insertText('!', 5));
    sync(ann, ben);
    for (const user of [ann, ben]) expect(user.shown).toBe('p(footnote(p("a"), p("b!")))');
  });

  it('keeps null in an attribute whose default is undefined', async () => {
    const [, ben] = await startWith(extended.node('figure', { width: null }));
    expect(ben.state.doc.child(0).attrs.width).toBeNull();
  });
});
