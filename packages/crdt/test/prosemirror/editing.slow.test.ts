/** What a split keeps, what viewing writes, what undo reverts, and what an edit costs. */
import { EditorState, Plugin, TextSelection } from 'prosemirror-state';
import type { EditorView } from 'prosemirror-view';
import { describe, expect, it, vi } from 'vitest';
import { Elements } from '../../src/document/state/fugue-order.ts';
import { State } from '../../src/document/state/state.ts';
import { Document } from '../../src/document.ts';
import { content, redo, sharedContent, undo } from '../../src/prosemirror.ts';
import { type Edit, p, schema, start, sync, User } from './user.ts';

describe('a concurrent attribute change follows the text', () => {
  const right =
    (position: number): Edit =>
    (tr) =>
      tr.setNodeAttribute(position, 'align', 'right');
  const quote = schema.node('quote', null, [p('milk')]);

  it.each<[string, ReturnType<typeof p>[], Edit, number, string[]]>([
    ['Enter at its start', [p('milk')], (tr) => tr.split(1), 0, [' left', 'milk right']],
    ['Enter in its middle', [p('milk')], (tr) => tr.split(3), 0, ['mi right', 'lk left']],
    ['Enter in a container', [quote], (tr) => tr.split(2, 2), 1, [' left', 'milk right']],
    ['a join with an empty block', [p(), p('milk')], (tr) => tr.join(2), 2, ['milk right']],
  ])('through %s', async (_, blocks, edit, position, expected) => {
    const [ann, ben] = await start(blocks);
    ann.edit(edit);
    ben.edit(right(position));
    sync(ann, ben);
    for (const { state } of [ann, ben]) {
      const found: string[] = [];
      state.doc.descendants(({ isTextblock, textContent, attrs }) => {
        if (isTextblock) found.push(`${textContent} ${attrs.align}`);
      });
      expect(found).toEqual(expected);
    }
  });
});

describe('a plugin that keeps a paragraph at the end', () => {
  const trailing = new Plugin({
    appendTransaction: (_changes, _before, { doc, tr }) =>
      doc.lastChild?.type.name === 'p' ? null : tr.insert(doc.content.size, p()),
  });
  const select: Edit = (tr) => tr.setSelection(TextSelection.create(tr.doc, 2));

  it.each([true, false])('writes nothing for a viewer (editable: %s)', async (editable) => {
    const viewer = Object.assign(new User(2, schema, [trailing]), { editable });
    const [ann] = await start([p('a'), schema.node('rule')], undefined, viewer);
    viewer.isFocused = !editable;
    viewer.edit(select);
    ann.edit((tr) => tr.insertText('b', 2));
    sync(ann, viewer);
    expect([viewer.document.edits, viewer.shown]).toEqual([0, 'p("ab") rule']);
  });

  it('still acts for a user who edits or clicks', async () => {
    for (const edit of [select, ((tr) => tr.insertText('', 1, 2).insertText('a', 1)) as Edit]) {
      const [ann, ben] = await start(
        [p('a'), schema.node('rule')],
        undefined,
        new User(2, schema, [trailing]),
      );
      ben.isFocused = true;
      ben.edit(edit);
      sync(ann, ben);
      expect(ann.shown).toBe('p("a") rule p');
    }
  });
});

describe('undo in an editor', () => {
  async function note(options = {}) {
    const document = new Document({ replica: 1, schema: { title: '', body: content(schema) } });
    const plugin = sharedContent(document, ['body'], options);
    const view = {
      state: EditorState.create({ schema, plugins: [plugin] }),
      dispatch(change) {
        const before = view.state;
        view.state = before.apply(change);
        bound.update?.(view, before);
      },
    } as EditorView;
    const bound = plugin.spec.view!(view);
    await Promise.resolve();
    const type = (text: string) => view.dispatch(view.state.tr.insertText(text));
    const entitle = (title: string, more = {}) =>
      document.change((draft) => void (draft.title = title), more);
    const both = () => [document.value.title, view.state.doc.textContent];
    return { document, plugin, view, type, entitle, both };
  }

  it('reverts only its own field, also when typing surrounds another change', async () => {
    const { document, view, type, entitle, both } = await note();
    type('a');
    entitle('Budget');
    type('b');
    for (const body of ['a', '', '']) {
      undo(view.state, view.dispatch, view);
      expect(both()).toEqual(['Budget', body]);
    }
    expect([undo(view.state, undefined, view), document.canUndo]).toEqual([false, true]);
    redo(view.state, view.dispatch, view);
    document.undo();
    expect(both()).toEqual(['', 'a']);
  });

  it("reverts any change with undoScope 'document', except an excluded one", async () => {
    const { view, type, entitle, both } = await note({ undoScope: 'document' });
    type('a');
    entitle('Budget');
    undo(view.state, view.dispatch, view);
    expect(both()).toEqual(['', 'a']);
    entitle('Saved', { undoable: false });
    undo(view.state, view.dispatch, view);
    expect(both()).toEqual(['Saved', '']);
  });

  it.each([
    ['Russian', { key: 'я', code: 'KeyZ', keyCode: 90 }, ''],
    ['Greek, without key codes', { key: 'ζ', code: 'KeyZ', keyCode: 0 }, ''],
    ['German', { key: 'z', code: 'KeyY', keyCode: 90 }, ''],
    ['Dvorak, where that key is a semicolon', { key: ';', code: 'KeyZ', keyCode: 186 }, 'a'],
  ])('follows the keyboard layout: %s', async (_, event, body) => {
    const { plugin, view, type, both } = await note();
    type('a');
    plugin.props.handleKeyDown!.call(plugin, view, { ...event, ctrlKey: true } as KeyboardEvent);
    expect(both()).toEqual(['', body]);
  });

  it.each([
    ['Arabic', '~'],
    ['Thai', '('],
  ])('redoes where Shift turns the key into punctuation: %s', async (_, key) => {
    const { plugin, view, type, both } = await note();
    type('a');
    undo(view.state, view.dispatch, view);
    const event = { key, code: 'KeyZ', keyCode: 90, ctrlKey: true, shiftKey: true };
    plugin.props.handleKeyDown!.call(plugin, view, event as KeyboardEvent);
    expect(both()).toEqual(['', 'a']);
  });
});

it('Enter, a keystroke and formatting read as much in a long, much commented list as in a short one', async () => {
  const readsWith = async (paragraphs: number, comments: number): Promise<number[]> => {
    const items = Array.from({ length: paragraphs }, () =>
      schema.node('quote', null, [p('some ', schema.text('text', [schema.mark('bold')]))]),
    );
    const [ann, ben] = await start([schema.node('aside', null, items)]);
    for (let id = 0; id < comments; id += 1) {
      ann.edit((tr) => tr.addMark(4, 7, schema.mark('comment', { id })));
      ann.edit((tr) => tr.removeMark(4, 7, schema.marks.comment));
    }
    sync(ann, ben);
    const [indexOf, textOf] = [
      vi.spyOn(Elements.prototype, 'indexOf'),
      vi.spyOn(State.prototype, 'textOf'),
    ];
    const edits: Edit[] = [
      (tr) => tr.insertText('x', 5),
      (tr) => tr.addMark(3, 6, schema.mark('italic')),
      (tr) => tr.removeMark(10, 13, schema.marks.bold),
      (tr) => tr.split(5),
      (tr) => tr.split(19, 2),
    ];
    for (const edit of edits) {
      ann.edit(edit);
      sync(ann, ben);
    }
    const characters = textOf.mock.results.reduce((sum, { value }) => sum + value.length, 0);
    const reads = [indexOf.mock.calls.length, characters];
    vi.restoreAllMocks();
    expect(ben.shown).toBe(ann.shown);
    return reads;
  };
  const [short, long] = [await readsWith(10, 0), await readsWith(100, 40)];
  expect(long[1]).toBe(short[1]);
  // The search for a block is logarithmic.
  expect(long[0]).toBeLessThan(1.5 * short[0]!);
});
